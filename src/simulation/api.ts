// The interfaces and options of a simulated system and its world.

import type { ActorSystem, SystemOptions } from "../actors/runtime/core/system_api.ts";
import type { AnyRef, Disk } from "../actors/mod.ts";
import type { DiskRule } from "../actors/runtime/core/faults/fault_rules.ts";
import type { InvariantError } from "./errors.ts";
import type { CrashOptions, DiskFormat } from "./disk/disk_model.ts";
import type { GeneratedContent } from "./disk/file_contents.ts";
import type { DiskRules } from "./disk/disk_rules.ts";
import type { Latency } from "./network/latency.ts";
import type { LinkRules } from "./network/link.ts";
import type { ScheduledFault } from "./nemesis/schedule.ts";
import type { ThreadName } from "./network/network.ts";

/**
 * Options of a simulated system. The simulation is deterministic: the same options and the same
 * test code produce the same sequence of events.
 */
export interface SimulationOptions
  extends Omit<SystemOptions, "runtime" | "maxZombies" | "faults"> {
  /** Selects the deterministic simulation instead of worker threads. */
  readonly runtime?: "simulation";
  /** Latency of messages between two threads. Default: uniform from 0.05 to 0.5 ms. */
  readonly latency?: Latency;
  /** Startup time of a thread. Default: uniform from 5 to 15 ms. */
  readonly startLatency?: Latency;
  /**
   * Virtual duration of `ctx.real`, `node:fs/promises` and `crypto.subtle` calls. Default:
   * `stragglers()`, which is 0.05 to 5 ms.
   */
  readonly realLatency?: Latency;
  /** File system and initial behavior of all disks. Default: 0.1 to 1 ms per operation, no faults. */
  readonly disk?: Partial<DiskRules> & DiskFormat;
  /** Names of the test steps to run (see `TestWorld.step`). Default: all steps. */
  readonly steps?: readonly string[];
  /**
   * A fixed list of faults to inject, used to replay a failure. When `everySeed` runs with the
   * `faults` option and a seed fails, the error message contains the value to pass here. Supported
   * only by `simulate`, `everySeed` and `everyCrash`. Default: none.
   */
  readonly faultSchedule?: readonly ScheduledFault[];
  /**
   * Real milliseconds after which `everySeed` and `everyCrash` fail a run that makes no progress,
   * such as a run with a blocked `ctx.real` call. Default: 30,000, or 10,000 if the test only waits
   * for `down()` or `registry.changes()`. While the test makes other calls, such a wait may last ten
   * times as long.
   */
  readonly stallTimeout?: number;
  /**
   * Absolute paths of the folders that all actors share, or `["/"]` to share everything. Outside
   * these folders, each actor has its own disk. Default: the temporary folders.
   */
  readonly sharedFolders?: readonly string[];
  /**
   * Whether each simulated thread evaluates its own copy of the modules that are passed to
   * `fromModule`, as a real thread does. A crash then loses module-level state. Supported only by
   * `simulate`, `everySeed` and `everyCrash`, where the default is `true`.
   */
  readonly freshModules?: boolean;
  /**
   * Whether the actors are meant for a network that duplicates and reorders messages. Random faults
   * then include `duplicate` and `reorder` by default. A tell by name that is on its way when its
   * receiver's thread exits reaches the successor, if one runs by then. Default: `false`.
   */
  readonly unorderedLinks?: boolean;
  /** Called with one line of text for every event. The lines are identical on Node and Deno. */
  readonly onTrace?: (line: string) => void;
}

/**
 * Identifies a simulated thread, by its name or by a ref to any actor in the thread. A thread is
 * named after the actor that it was started for. If that actor has no name, the thread is named
 * after the actor's module. The main thread is named `main`.
 */
export type Where = ThreadName | AnyRef;

/** Methods to inspect a simulated disk and to inject disk faults. */
export interface DiskControls {
  /** The same disk without latency or faults, for use in test code outside actors. */
  readonly direct: Disk;
  /**
   * Changes the disk's latency, capacity or failure rules.
   *
   * @throws InvalidOptionError if a rule is invalid.
   */
  change(rules: Partial<DiskRules>): void;
  /**
   * Makes the disk slow, failing, full or stalled, as `rule` specifies. The fault lasts until you
   * call this method with another rule. Real threads use the same `DiskRule` type.
   */
  disturb(rule: DiskRule): void;
  /** Creates a folder and its parent folders. The folders survive a crash. */
  makeDirectory(path: string): void;
  /** Writes a file and creates its parent folders. The file survives a crash. */
  put(path: string, bytes: Uint8Array | GeneratedContent): void;
  /** Returns the contents of a file, or `undefined` if the file does not exist. */
  read(path: string): Uint8Array | undefined;
  /** Returns the paths of all files, sorted by UTF-16 code units. */
  files(): string[];
  /** Simulates a torn write by truncating a file to its first `bytes` bytes. */
  tear(path: string, bytes: number): void;
  /** Corrupts the byte at offset `at` of a file without changing the file's timestamps. */
  decay(path: string, at: number): void;
  /** Sets a file's modification time, in milliseconds since 1970. */
  touch(path: string, mtime: number): void;
  /**
   * Mounts the simulated storage device named `device` on the folder `path`. A device is empty when
   * it is first mounted. If you omit `device`, the method unmounts the device at `path`. File
   * watchers are not notified.
   */
  mount(path: string, device?: string): void;
  /** Simulates a power failure, which can lose any data that has not been synced. */
  crash(options?: CrashOptions): void;
  /** Deletes all files and keeps the folders. */
  wipe(): void;
}

/**
 * Methods to control virtual time and inspect a simulated world. The fault methods are the layer
 * below `system.faults`: they address threads, and each call replaces the previous setting.
 */
export interface WorldControls {
  /** Virtual time in milliseconds since the world was created. */
  readonly now: number;
  /**
   * Statistics of the simulation. `events` is the number of processed events, and `coming` is the
   * number of events that are still scheduled. `turns` is the number of real event loop iterations
   * that the simulation has used.
   */
  readonly counts: { readonly events: number; readonly turns: number; readonly coming: number };
  /** Advances virtual time by `ms` milliseconds. */
  advance(ms: number): Promise<void>;
  /**
   * Advances virtual time until `holds` returns true. The condition is checked between events.
   *
   * @param what Description of the condition, used in error messages.
   * @param options `within` is the timeout in virtual milliseconds. Default: 60,000.
   * @throws NotReachedError if the timeout expires.
   * @throws StalledError if no events remain. Both errors list what every actor is waiting for.
   */
  until(what: string, holds: () => boolean, options?: { readonly within?: number }): Promise<void>;
  /**
   * Checks an invariant after every event, until the returned handle is disposed. If `holds`
   * returns false or throws, every pending or later call in which the test waits for the simulation
   * rejects with an `InvariantError`. If `holds` checks the invariant with assertions, it does not
   * need to return a value.
   *
   * @param what Name of the invariant in error messages. Default: the function's name.
   */
  always(holds: () => boolean | void, what?: string): Disposable;
  /**
   * The error of the invariant that failed (see {@linkcode always}), if any. Cleared at shutdown.
   */
  readonly broken: InvariantError | undefined;
  /**
   * Advances virtual time until no events remain.
   *
   * @param options `within` is the timeout in virtual milliseconds. Default: 60,000.
   * @throws NotReachedError if events are still scheduled when the timeout expires.
   */
  settle(options?: { readonly within?: number }): Promise<void>;
  /** Returns lines of text that describe what each actor is waiting for. */
  waits(): readonly string[];
  /** Returns the names of all running simulated threads. */
  places(): readonly ThreadName[];

  /**
   * Injects network faults into the one-way link from `from` to `to`. `*` matches every thread
   * except `main` and the registry.
   *
   * Asks, tells and replies can be lost, duplicated or reordered. Monitor notifications, exit
   * signals and stop requests are never lost, but they are delayed for as long as the link is
   * blocked. `from` and `to` may name threads that have not started yet. A warning is printed at
   * shutdown if a named thread never existed.
   *
   * @throws InvalidOptionError if a rule is invalid.
   */
  link(from: Where, to: Where, rules: Partial<LinkRules>): void;

  /**
   * Simulates a machine crash by terminating the thread. The thread's disks can lose data that has
   * not been synced.
   */
  crash(where: Where, options?: CrashOptions): void;
  /** Crashes a thread with an uncaught `error`. */
  fail(where: Where, error: Error): void;
  /** Exits a thread as if it had called `process.exit(code)`. `code` defaults to 0. */
  exit(where: Where, code?: number): void;
  /** Crashes a thread as if it had reached its heap limit. */
  outOfMemory(where: Where): void;
  /**
   * Blocks a thread as an infinite loop would. The thread neither sends nor handles messages until
   * {@linkcode resume} is called. If you pass a method name as `during`, the thread blocks the next
   * time that method is called.
   */
  hang(where: Where, options?: { readonly during?: string }): void;
  /** Resumes a thread that {@linkcode hang} blocked. */
  resume(where: Where): void;
  /** Blocks a thread for `ms` virtual milliseconds before each event. Pass 0 to remove the delay. */
  slow(where: Where, ms: number): void;
  /**
   * Changes a thread's clock. `rate` sets the clock's speed (1 is normal), `ahead` moves the clock
   * forward once by that many milliseconds, and `wall` offsets the time of day in milliseconds.
   */
  clock(
    where: Where,
    change: { readonly rate?: number; readonly ahead?: number; readonly wall?: number },
  ): void;
  /** Returns the controls for the disk of the actor with this name. */
  disk(name: string): DiskControls;
}

/** An actor system that runs in deterministic simulation, with virtual time. */
export interface SimulatedSystem extends ActorSystem {
  /** Controls for virtual time and fault injection. */
  readonly world: WorldControls;
}
