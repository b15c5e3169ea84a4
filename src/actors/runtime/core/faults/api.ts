// The public fault injection interface of an actor system.

import type { AnyRef } from "../../../mod.ts";
import type { ParametersOf, SystemFaultVerb, ThreadVerb } from "./parameters.ts";

export type { SystemFaultVerb };

/** A fault on the network link from one actor or peer to another. Omitted fields have no effect. */
export interface LinkFault {
  /** Extra latency for every message, in milliseconds. */
  readonly delay?: number;
  /** Maximum random latency added on top of `delay`, in milliseconds. */
  readonly jitter?: number;
  /** The fraction of messages to drop, from 0 to 1. */
  readonly loss?: number;
  /** The fraction of messages to deliver twice, from 0 to 1. */
  readonly duplication?: number;
  /** The fraction of messages that later messages may overtake, from 0 to 1. */
  readonly reordering?: number;
  /** Whether to drop all messages. */
  readonly blocked?: boolean;
  /** Whether to hold all messages until the fault is undone. */
  readonly held?: boolean;
  /**
   * Limits the fault to the asks and tells of these methods. Replies are not affected. In a cluster,
   * use the names of messages, such as `heartbeat`. Default: all messages.
   */
  readonly only?: readonly string[];
  /**
   * With `only`, whether later messages wait behind a delayed call instead of overtaking it. It
   * cannot be combined with `held`. Default: `false`.
   */
  readonly ordered?: boolean;
}

/** A fault on the disk of an actor or peer. Omitted fields have no effect. */
export interface DiskFault {
  /** Extra latency for every disk operation, in milliseconds. */
  readonly slow?: number;
  /** Whether every write fails with `EIO`. */
  readonly failing?: boolean;
  /** Whether every write fails with `ENOSPC`. */
  readonly full?: boolean;
  /** Whether writes hang for as long as the fault lasts. */
  readonly stalled?: boolean;
}

/** A fault on the clock of an actor or peer. Omitted fields have no effect. */
export interface ClockFault {
  /** The clock's speed relative to true time. 1 is accurate, and 1.02 is 2 % fast. */
  readonly rate?: number;
  /** A one-time forward jump of the monotonic clock, in milliseconds. */
  readonly jump?: number;
  /** The offset of the wall clock, in milliseconds. A positive value sets the clock ahead. */
  readonly skew?: number;
}

/** A handle to an ongoing fault. Call `undo()` or dispose of the handle to end the fault. */
export interface Undo extends AsyncDisposable {
  /** The fault's ID, which also appears in its `fault.*` events. */
  readonly id: number;
  /** Ends the fault. Has no effect if the fault has already ended. */
  undo(): Promise<void>;
  /**
   * Ends the fault automatically after `ms` milliseconds on the system's clock, unless it ends
   * earlier.
   *
   * @example
   * ```ts
   * cluster.faults.pause("peer-2").after(2_000);
   * ```
   */
  after(ms: number): void;
  /**
   * Resolves when the other affected machines have applied the fault. If a machine does not allow
   * faults, the promise rejects and the fault ends. Absent if the fault affects only this machine.
   */
  readonly begun?: Promise<void>;
}

/** An actor that faults can target, as returned by {@linkcode SystemFaults.actors}. */
export interface FaultTarget {
  /**
   * The name by which faults address the actor. An unnamed actor that was spawned into another
   * thread is addressed by the name of that thread. The workers of a named pool are numbered, such
   * as `mappers/0`.
   */
  readonly name: string;
  /** For a worker of a named pool, the name of its thread, which addresses the worker too. */
  readonly alias?: string;
  /** Whether the actor is a worker or a supervisor. */
  readonly kind: "worker" | "supervisor";
  /** Whether the actor is running. */
  readonly up: boolean;
  /** Whether the actor is the child of a supervisor. */
  readonly supervised: boolean;
  /**
   * The name of the actor's thread. `undefined` for an actor on the main thread, which supports only
   * `crash` and `restart`.
   */
  readonly thread: string | undefined;
}

/** A fault that is currently in effect in an actor system. */
export interface ActiveSystemFault {
  /** The fault's ID, which also appears in its `fault.*` events. */
  readonly id: number;
  /** The kind of fault. `"crash"` means that a crashed actor is being kept down. */
  readonly verb: SystemFaultVerb;
  /** The names of the affected actors. */
  readonly actors: readonly string[];
  /** When the fault began, in milliseconds since the system was created. */
  readonly since: number;
}

/** Options of {@linkcode SystemFaults.crash}. */
export interface CrashFaultOptions {
  /** Milliseconds for which the supervisor delays the restart. Default: no delay. */
  readonly for?: number;
  /** Whether to keep the actor down until the fault is undone or you call `restart`. */
  readonly hold?: boolean;
  /**
   * In simulation, whether data that the actor's thread has not synced to disk is `"lost"` or
   * `"kept"`. Default: `"chance"`, which decides at random. Real disks keep the data.
   */
  readonly unsynced?: "chance" | "lost" | "kept";
}

/**
 * Injects faults into actors, on threads or in simulation. Address an actor by name, ID or ref.
 *
 * Ongoing faults return an {@linkcode Undo} handle. Overlapping faults combine, and each can be
 * undone separately. All faults except `pause` stay in effect when the actor restarts. All faults
 * except `crash` and `restart` affect the actor's whole thread, which must not be the main thread.
 *
 * Each fault emits a `fault.<verb>` event when it begins, and an ongoing fault emits `fault.undone`
 * when it ends. The methods throw an `InvalidOptionError` if an actor is unknown, a parameter is
 * invalid, or the system does not support the fault.
 *
 * @example
 * ```ts
 * import { actor, child, createSystem, supervisor } from "troupe/actor";
 * const store = actor(() => ({ ping: () => "pong" }));
 * const root = supervisor({}, [child({ id: "store", name: "store", start: store })]);
 * await using system = await createSystem({ root, faults: true, onCrash: false });
 * await system.faults.crash("store", { hold: true });
 * await system.faults.restart("store");
 * ```
 */
export interface SystemFaults {
  /** Returns the reason why this system does not support `verb`, or `undefined` if it does. */
  refusal(verb: SystemFaultVerb): string | undefined;
  /** Lists the actors that faults can target, including exited actors, in order of first start. */
  actors(): readonly FaultTarget[];
  /**
   * Crashes a running actor without running its `onTerminate`. Resolves when the actor has exited,
   * and its supervisor has stopped the siblings that restart with it, or after 30 seconds.
   * If the actor has its own thread, the thread is terminated, and in simulation its disk can lose
   * unsynced data. The crash counts toward the restart limit of the actor's supervisor.
   *
   * `for` and `hold` require a supervised actor. Undoing the fault lets the supervisor restart it.
   */
  crash(actor: string | AnyRef, options?: CrashFaultOptions): Promise<Undo>;
  /**
   * Starts a supervised actor that is down, or gracefully stops and starts one that is running.
   * Resolves when the actor is running, and rejects if that takes more than 30 seconds.
   */
  restart(actor: string | AnyRef): Promise<void>;
  /**
   * Suspends the thread of a running actor, which then handles no messages or timers. Crashing or
   * restarting the actor ends the pause. With `asleep`, the thread's monotonic clock also stops.
   * `asleep` works only in simulation.
   */
  pause(actor: string | AnyRef, options?: { readonly asleep?: boolean }): Undo;
  /** Blocks the actor's thread for `ms` milliseconds before each message or timer. */
  slow(actor: string | AnyRef, ms: number): Undo;
  /**
   * Drops all messages between actors in different groups. Actors in no group are not affected. An
   * actor in several groups can reach all of them. With `oneWay`, a group can still send messages to
   * the groups that are listed after it.
   */
  partition(
    groups: readonly (readonly (string | AnyRef)[])[],
    options?: { readonly oneWay?: boolean },
  ): Undo;
  /**
   * Applies `fault` to messages sent from any actor in `from` to any actor in `to`. The opposite
   * direction is not affected.
   */
  link(
    from: readonly (string | AnyRef)[],
    to: readonly (string | AnyRef)[],
    fault: LinkFault,
  ): Undo;
  /** Makes the actor's `ctx.disk` slow, failing, full or stalled. */
  disk(actor: string | AnyRef, fault: DiskFault): Undo;
  /** Changes the speed or offset of a running actor's clock. Works only in simulation. */
  clock(actor: string | AnyRef, fault: ClockFault): Undo;
  /** Begins a thread or disk fault by name. `begin("slow", actor, { ms })` equals `slow(actor, ms)`. */
  begin<V extends ThreadVerb>(verb: V, actor: string | AnyRef, parameters: ParametersOf<V>): Undo;
  /** Returns the faults that are currently in effect. */
  active(): readonly ActiveSystemFault[];
  /** Undoes all ongoing faults, starting with link faults, and returns them. */
  undoAll(): Promise<readonly ActiveSystemFault[]>;
}
