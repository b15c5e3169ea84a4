// Observes on real threads what a simulation reports by itself: messages and uncaught errors.

import process from "node:process";
import type { SystemEvent } from "../../actors/mod.ts";
import { MESSAGE_POSTED, METHODS_LISTED } from "../../actors/runtime/core/posted_messages.ts";
import type { HostedSystem } from "../../actors/runtime/core/system.ts";
import { type ActorSystem, clockStart, threadClock } from "../../actors/runtime/mod.ts";
import type { SystemModuleOptions } from "./api.ts";
import { LagMeter } from "../core/lag_meter.ts";
import { LiveMessages, type SentMessage } from "./live_messages.ts";

const EVENT_WAIT_MS = 5_000;

/** Resolves with whether all the events that the threads have emitted so far have arrived. */
export function awaitEvents(system: ActorSystem): Promise<boolean> {
  return (system as HostedSystem).awaitEvents(EVENT_WAIT_MS);
}

/** The options of a module that describe only simulated threads and disks. */
const SIMULATION_OPTIONS = ["startLatency", "disk", "sharedFolders", "freshModules"] as const;

const STRAY_EVENTS = ["uncaughtException", "unhandledRejection"] as const;

/** The measurements that only a live run needs. Create it before the system starts. */
export class LiveProbes implements Disposable {
  /** The module's options that the run cannot apply. */
  readonly ignoredOptions: readonly string[];
  readonly #messages = new LiveMessages();
  readonly #onStrayError: (error: unknown) => void;
  #lagMeter: LagMeter | undefined;

  /** @param onStrayError called for an uncaught error on the main thread */
  constructor(options: SystemModuleOptions, onStrayError: (error: unknown) => void) {
    this.ignoredOptions = SIMULATION_OPTIONS.filter((name) => options[name] !== undefined);
    this.#onStrayError = onStrayError;
    for (const name of STRAY_EVENTS) process.on(name, onStrayError);
  }

  /** Returns the system's event listener, which passes all but the threads' reports to `next`. */
  listen(
    next: (event: SystemEvent) => void,
    onMethods: (methods: readonly string[]) => void,
  ): (event: SystemEvent) => void {
    return (event) => {
      if (event.kind === MESSAGE_POSTED) return this.#messages.posted(event);
      if (event.kind === METHODS_LISTED) return onMethods(event.data["methods"] as string[]);
      if (event.kind === "actor.started") this.#messages.started(event);
      next(event);
    };
  }

  /** Called after the system has started, because starting threads delays the main thread. */
  measureLag(): void {
    this.#lagMeter = new LagMeter(threadClock(clockStart()));
  }

  /** The largest delay of the main thread, in milliseconds. */
  get lag(): number {
    return this.#lagMeter?.max ?? 0;
  }

  /** Returns the messages that have been sent so far. */
  async collectMessages(system: ActorSystem): Promise<SentMessage[]> {
    const end = system.now();
    await awaitEvents(system);
    return this.#messages.list(end);
  }

  [Symbol.dispose](): void {
    this.#lagMeter?.[Symbol.dispose]();
    for (const name of STRAY_EVENTS) process.off(name, this.#onStrayError);
  }
}
