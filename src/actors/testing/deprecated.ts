// The released exports of `troupe/testing` that are no longer supported but must keep working.
// Each name needs its own tag. Use `export type {}` for types, because the build drops a comment
// before an inline `type`.

export {
  /** @deprecated Use `simulate`. */
  createSimulatedSystem,
} from "../simulation/mod.ts";
export type {
  /** @deprecated Let TypeScript infer this type. */
  DiskControls,
  /** @deprecated Let TypeScript infer this type. */
  DiskFormat,
  /** @deprecated Let TypeScript infer this type. */
  Happened,
  /** @deprecated Let TypeScript infer this type. */
  RandomFaultKind,
  /** @deprecated Let TypeScript infer this type. */
  Seen,
  /** @deprecated Use `ThreadName`. */
  ThreadName as Place,
  /** @deprecated Use `TraceEntry`. */
  TraceEntry as Deed,
} from "../simulation/mod.ts";
export type {
  /** @deprecated Let TypeScript infer this type. */
  FatalCrash,
} from "./mod.ts";
