// The released exports of `troupe/actor` that are no longer supported but must keep working.
// Each name needs its own tag. Use `export type {}` for types, because the build drops a comment
// before an inline `type`.

export {
  /** @deprecated Internal to troupe. */
  actorId,
  /** @deprecated Internal to troupe. */
  DEFAULT_ASK_TIMEOUT,
  /** @deprecated Internal to troupe. */
  DEFAULT_START_TIMEOUT,
  /** @deprecated Internal to troupe. */
  DEFAULT_WATCH_LIMIT,
  /** @deprecated Use `{ kind: "error", error }`. */
  errorReason,
  /** @deprecated Check `reason.kind`. */
  isAbnormal,
  /** @deprecated Internal to troupe. */
  isDefinition,
  /** @deprecated Internal to troupe. */
  kernelId,
  /** @deprecated Use `{ kind: "killed" }`. */
  KILLED,
  /** @deprecated Internal to troupe. */
  labelOf,
  /** @deprecated Internal to troupe. */
  nameOf,
  /** @deprecated Internal to troupe. */
  nodeOf,
  /** @deprecated Use `{ kind: "noproc" }`. */
  NOPROC,
  /** @deprecated Use `{ kind: "normal" }`. */
  NORMAL,
  /** @deprecated Internal to troupe. */
  NOWHERE,
  /** @deprecated Use `inspect` from `node:util`. */
  show,
  /** @deprecated Use `{ kind: "shutdown" }`. */
  SHUTDOWN,
  /** @deprecated Internal to troupe. */
  toError,
} from "../mod.ts";
export type {
  /** @deprecated Use `ActorError["code"]`. */
  ActorErrorCode,
  /** @deprecated Let TypeScript infer this type. */
  Answer,
  /** @deprecated Use `ActorRef<P>["ask"]`. */
  Ask,
  /** @deprecated Internal to troupe. */
  AskedAs,
  /** @deprecated Use `T | Promise<T>`. */
  Awaitable,
  /** @deprecated Internal to troupe. */
  CannotBeSentInAMessage,
  /** @deprecated Use `Parameters<ActorContext["spawn"]>[2]`. */
  ChildSpawnOptions,
  /** @deprecated Use `ActorError["delivered"]`. */
  Delivered,
  /** @deprecated Use `Awaited<ReturnType<Disk["list"]>>[number]`. */
  DirectoryEntry,
  /** @deprecated Let TypeScript infer this type. */
  EntryKind,
  /** @deprecated Let TypeScript infer this type. */
  FileAttributes,
  /** @deprecated Use `NonNullable<Awaited<ReturnType<Disk["stat"]>>>`. */
  FileStat,
  /** @deprecated Use `ReturnType<ActorContext["hashing"]["sha256"]>`. */
  Hasher,
  /** @deprecated Use `ActorContext["hashing"]`. */
  Hashing,
  /** @deprecated Use `SpawnOptions["heap"]`. */
  HeapLimits,
  /** @deprecated Use `typeof ignore`. */
  Ignore,
  /** @deprecated Let TypeScript infer this type. */
  Membership,
  /** @deprecated Use `Entry["meta"]`. */
  Meta,
  /** @deprecated Internal to troupe. */
  ModuleSource,
  /** @deprecated Let TypeScript infer this type. */
  NameQuery,
  /** @deprecated Let TypeScript infer this type. */
  NewFile,
  /** @deprecated Use `string`. */
  NodeId,
  /** @deprecated Use `Parameters<Disk["open"]>[1]`. */
  OpenMode,
  /** @deprecated Use `MailboxOptions["overflow"]`. */
  Overflow,
  /** @deprecated Let TypeScript infer this type. */
  Peeked,
  /** @deprecated Use `NonNullable<ActorContext["request"]>`. */
  RequestInfo,
  /** @deprecated Let TypeScript infer this type. */
  StatusValue,
  /** @deprecated Use `Parameters<ActorSystem["stop"]>[1]`. */
  StopOptions,
  /** @deprecated Use `ActorRef<P>["tell"]`. */
  Tell,
  /** @deprecated Internal to troupe. */
  ThreadNeeds,
  /** @deprecated Let TypeScript infer this type. */
  WatchOptions,
  /** @deprecated Let TypeScript infer this type. */
  Wire,
} from "../mod.ts";
export {
  /** @deprecated Internal to troupe. */
  CLEAR,
  /** @deprecated Use `ctx.clock` or `system.now()`. */
  clockStart,
  /** @deprecated Use `createSystem`. */
  createThreadSystem,
  /** @deprecated Use `createSystem({ faults: true })` and `system.faults`. */
  FaultBoard,
  /** @deprecated Internal to troupe. */
  ROOT_NAME,
  /** @deprecated Use `process.versions`. */
  RUNTIME,
  /** @deprecated Use `process.versions`. */
  RUNTIME_VERSION,
  /** @deprecated Internal to troupe. */
  SOUND,
  /** @deprecated Use `ctx.clock` or `system.now()`. */
  threadClock,
  /** @deprecated Use `ctx.disk` or `node:fs`. */
  threadDisk,
} from "./mod.ts";
export type {
  /** @deprecated Let TypeScript infer this type. */
  ActiveSystemFault,
  /** @deprecated Use `ActorTree`. */
  ActorInfo,
  /** @deprecated Use `Parameters<SystemFaults["clock"]>[1]`. */
  ClockFault,
  /** @deprecated Use `Parameters<SystemFaults["crash"]>[1]`. */
  CrashFaultOptions,
  /** @deprecated Use `Parameters<SystemFaults["disk"]>[1]`. */
  DiskFault,
  /** @deprecated Internal to troupe. */
  DiskRule,
  /** @deprecated Internal to troupe. */
  DiskRule as DiskTrouble,
  /** @deprecated Let TypeScript infer this type. */
  FaultTarget,
  /** @deprecated Internal to troupe. */
  FaultView,
  /** @deprecated Use `Parameters<SystemFaults["link"]>[2]`. */
  LinkFault,
  /** @deprecated Internal to troupe. */
  LinkRule,
  /** @deprecated Use `SystemOptions["liveness"]`. */
  LivenessOptions,
  /** @deprecated Use `Parameters<Tasks<P>["map"]>[2]`. */
  MapOptions,
  /** @deprecated Internal to troupe. */
  NodeInfo,
  /** @deprecated Use `ActorSystem | ActorContext`. */
  PoolOwner,
  /** @deprecated Use `SystemOptions["threads"]`. */
  Pools,
  /** @deprecated Let TypeScript infer this type. */
  PoolState,
  /** @deprecated Use `Parameters<Pool<P>["stop"]>[0]`. */
  PoolStopOptions,
  /** @deprecated Let TypeScript infer this type. */
  SystemFaultVerb,
  /** @deprecated Use `SystemInfo["threads"][number]`. */
  ThreadInfo,
  /** @deprecated Use `Awaited<ReturnType<SystemFaults["link"]>>`. */
  Undo,
} from "./mod.ts";
export type {
  /** @deprecated Import it from `troupe/testing`. */
  constant,
  /** @deprecated Import it from `troupe/testing`. */
  CrashOptions,
  /** @deprecated Use `simulate` from `troupe/testing`. */
  createSimulatedSystem,
  /** @deprecated Let TypeScript infer this type. */
  DiskControls,
  /** @deprecated Let TypeScript infer this type. */
  DiskFormat,
  /** @deprecated Import it from `troupe/testing`. */
  DiskRules,
  /** @deprecated Import it from `troupe/testing`. */
  empirical,
  /** @deprecated Import it from `troupe/testing`. */
  everySeed,
  /** @deprecated Import it from `troupe/testing`. */
  exponential,
  /** @deprecated Let TypeScript infer this type. */
  Happened,
  /** @deprecated Import it from `troupe/testing`. */
  InconclusiveError,
  /** @deprecated Import it from `troupe/testing`. */
  InvariantError,
  /** @deprecated Import it from `troupe/testing`. */
  Latency,
  /** @deprecated Import it from `troupe/testing`. */
  LinkRules,
  /** @deprecated Import it from `troupe/testing`. */
  LivelockError,
  /** @deprecated Import it from `troupe/testing`. */
  NeverHappenedError,
  /** @deprecated Import it from `troupe/testing`. */
  NoAnswersError,
  /** @deprecated Import it from `troupe/testing`. */
  NotReachedError,
  /** @deprecated Let TypeScript infer this type. */
  RandomFaultKind,
  /** @deprecated Import it from `troupe/testing`. */
  RandomFaults,
  /** @deprecated Import it from `troupe/testing`. */
  ScheduledFault,
  /** @deprecated Import it from `troupe/testing`. */
  SeedFailedError,
  /** @deprecated Import it from `troupe/testing`. */
  SeedOptions,
  /** @deprecated Import it from `troupe/testing`. */
  SeedRange,
  /** @deprecated Import it from `troupe/testing`. */
  SeedTest,
  /** @deprecated Let TypeScript infer this type. */
  Seen,
  /** @deprecated Import it from `troupe/testing`. */
  simulate,
  /** @deprecated Import it from `troupe/testing`. */
  SimulatedSystem,
  /** @deprecated Import it from `troupe/testing`. */
  SimulationOptions,
  /** @deprecated Import it from `troupe/testing`. */
  StalledError,
  /** @deprecated Import it from `troupe/testing`. */
  stragglers,
  /** @deprecated Import it from `troupe/testing`. */
  StrayError,
  /** @deprecated Import it from `troupe/testing`. */
  TestWorld,
  /** @deprecated Import it from `troupe/testing`. */
  ThreadName,
  /** @deprecated Use `ThreadName` from `troupe/testing`. */
  ThreadName as Place,
  /** @deprecated Import it from `troupe/testing`. */
  TimeStandsError,
  /** @deprecated Import it from `troupe/testing`. */
  TraceEntry,
  /** @deprecated Use `TraceEntry` from `troupe/testing`. */
  TraceEntry as Deed,
  /** @deprecated Import it from `troupe/testing`. */
  uniform,
  /** @deprecated Import it from `troupe/testing`. */
  Where,
  /** @deprecated Import it from `troupe/testing`. */
  WorldControls,
} from "../simulation/mod.ts";
export {
  /** @deprecated Import each error class by name. */
  supervisionErrors,
} from "../supervision/mod.ts";
export type {
  /** @deprecated Use `SupervisorOptions["autoShutdown"]`. */
  AutoShutdown,
  /** @deprecated Use `ChildOptions["backoff"]`. */
  Backoff,
  /** @deprecated Use `Awaited<ReturnType<SupervisorProtocol["countChildren"]>>`. */
  ChildCounts,
  /** @deprecated Let TypeScript infer this type. */
  ChildrenOf,
  /** @deprecated Use `Awaited<ReturnType<SupervisorProtocol["getChildSpec"]>>`. */
  ChildSpecInfo,
  /** @deprecated Use `ChildOptions["type"]`. */
  ChildType,
  /** @deprecated Use `SupervisorOptions` or `DynamicSupervisorOptions`. */
  CommonOptions,
  /** @deprecated Let TypeScript infer this type. */
  InstanceOptions,
  /** @deprecated Use `ChildOptions["restart"]`. */
  Restart,
  /** @deprecated Use `ChildOptions["shutdown"]`. */
  Shutdown,
  /** @deprecated Use `SupervisorOptions["strategy"]`. */
  Strategy,
} from "../supervision/mod.ts";
