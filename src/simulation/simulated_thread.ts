// The main thread's handle to a simulated thread, and that thread's heartbeat.

import { MAIN } from "../actors/ids.ts";
import { type ActorId, type NodeId, toError } from "../actors/mod.ts";
import type { CurrentWork, Heartbeat } from "../actors/runtime/core/liveness/heartbeat.ts";
import { OwnedThread } from "../actors/runtime/core/thread_management/owned_thread.ts";
import type {
  OnThreadEnd,
  ThreadOptions,
} from "../actors/runtime/core/thread_management/thread_backend.ts";
import type { SharedResources } from "./shared_resources.ts";
import { CallbackEvent, ThreadLoop } from "./thread_loop.ts";

/** The code that runs inside a simulated thread when it starts and when it crashes. */
export interface ThreadLifecycleHooks {
  /** Creates the actor node of `thread`, and reports to the main thread that it is ready. */
  boot(thread: SimulatedThread): void;
  /** Reports `error` to the main thread, as the thread's last message. */
  crashing(loop: ThreadLoop, error: Error): void;
}

/** The main thread's handle to a simulated thread. */
export class SimulatedThread extends OwnedThread {
  readonly heartbeat: SimulatedHeartbeat;
  readonly exited: Promise<void>;
  readonly gone: Promise<void>;
  readonly loop: ThreadLoop;
  readonly #resources: SharedResources;
  readonly #main: ThreadLoop;
  readonly #hooks: ThreadLifecycleHooks;
  readonly #ended: OnThreadEnd;
  #settleExited!: () => void;

  constructor(
    resources: SharedResources,
    main: ThreadLoop,
    threadName: string,
    heartbeat: SimulatedHeartbeat,
    options: ThreadOptions,
    inside: ThreadLifecycleHooks,
    ended: OnThreadEnd,
  ) {
    super(options);
    this.heartbeat = heartbeat;
    this.#resources = resources;
    this.#main = main;
    this.#hooks = inside;
    this.#ended = ended;
    this.exited = new Promise((resolve) => (this.#settleExited = resolve));
    this.gone = this.exited;
    this.loop = new ThreadLoop(resources.world, this.node, threadName, (error) => this.fail(error));
  }

  /** Schedules the thread to boot after `ms` virtual milliseconds. */
  start(ms: number): void {
    const { world } = this.#resources;
    world.at(
      world.now + ms,
      new CallbackEvent(this.loop, `${this.loop.threadName} starts`, () => {
        this.heartbeat.up(this.loop);
        this.#hooks.boot(this);
      }),
    );
  }

  override listThreadsToNotify(running: Iterable<NodeId>): Iterable<NodeId> {
    if (!this.#resources.notifiesOnlyContacts) return running;
    const contacts = new Set([...this.loop.routes.keys(), ...this.loop.senders]);
    return [...contacts].filter((node) => node !== MAIN && this.#resources.loop(node));
  }

  retire(): void {
    this.terminate();
  }

  terminate(): void {
    this.#exit(undefined);
  }

  fail(error: unknown): void {
    if (!this.loop.alive) return;
    this.#hooks.crashing(this.loop, toError(error));
    this.#exit(toError(error));
  }

  /** Exits the thread as if it had called `process.exit(code)`. */
  exit(code: number): void {
    this.#exit(new Error(`its thread exited with code ${code}`));
  }

  /** `cause` is the thread's own exit error, or `undefined` if the system terminated it. */
  #exit(cause: Error | undefined): void {
    if (!this.loop.alive) return;
    // A paused thread sends nothing, and only a running thread can end itself.
    if (cause) this.loop.resume();
    if (cause) this.loop.actors?.prepareForExit({ kind: "nodedown", node: this.node, cause });
    this.loop.end();
    this.#resources.leave(this.loop);
    const { world } = this.#resources;
    // If the thread exits by itself, deliver its last messages before its exit, as on real threads.
    const at = cause === undefined
      ? world.now
      : this.#resources.closeLinkFrom(this.node, this.#main.threadName);
    world.at(
      at,
      new CallbackEvent(this.#main, `${this.loop.threadName} exited`, () => {
        this.rejectReady(cause);
        this.#settleExited();
        this.#ended(this.reason === undefined ? cause : undefined);
      }),
    );
  }
}

/**
 * The heartbeat of a simulated thread. Heartbeats are not scheduled as events. Their count is
 * computed from the elapsed time, one for every `beatMs`.
 */
export class SimulatedHeartbeat implements Heartbeat {
  readonly heapUsed = 0;
  hasCleanup = false;
  readonly #beatMs: number;
  readonly #startedAt: number;
  #loop: ThreadLoop | undefined;
  #begun = 0;
  #current: CurrentWork | undefined;

  constructor(beatMs: number, startedAt: number) {
    this.#beatMs = beatMs;
    this.#startedAt = startedAt;
  }

  /** Starts the heartbeat, once the thread has booted. */
  up(loop: ThreadLoop): void {
    this.#loop = loop;
  }

  get beats(): number {
    const loop = this.#loop;
    if (loop === undefined) return 0;
    const at = loop.pausedSince ?? loop.world.now;
    return 1 + Math.floor((at - this.#startedAt) / this.#beatMs);
  }

  get beatAt(): number {
    return this.#startedAt + (this.beats - 1) * this.#beatMs;
  }

  get begun(): number {
    return this.#begun;
  }

  get current(): CurrentWork | undefined {
    return this.#current;
  }

  began(actor: ActorId, method: string, at: number): void {
    this.#begun++;
    this.#current = { actor, method, since: at };
  }

  recordCleanup(): void {
    this.hasCleanup = true;
  }

  rested(): void {
    this.#current = undefined;
  }

  /** Does nothing, because a simulated thread stops immediately when it is terminated. */
  condemn(): void {}
}
