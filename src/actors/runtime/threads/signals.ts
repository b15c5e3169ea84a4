// The option `shutdownOnSignals`. All systems of a process share one listener, so that the first
// system to stop does not end the process.

import process from "node:process";
import timers from "node:timers";
import { isMainThread } from "node:worker_threads";
import { sharedAcrossCopies } from "../../util/package_copies.ts";
import { warnOnce } from "../../validate.ts";
import { RUNTIME } from "../core/platform.ts";
import type { ActorSystem } from "../core/system_api.ts";
import { countPassiveListeners, OtherListeners } from "./signal_listeners.ts";

/** The exit codes that a shell reports for the signals. */
const EXIT_CODES = { SIGINT: 130, SIGTERM: 143 } as const;
type Signal = keyof typeof EXIT_CODES;
const SIGNALS = Object.keys(EXIT_CODES) as Signal[];

/** The time within which a repeated signal can be a copy. See {@linkcode mayBeCopied}. */
const COPY_WINDOW_MS = 250;

/** The time that another listener has to end the process after the shutdown. */
const EXIT_TIMEOUT_MS = 30_000;

const EARLY_EXIT = "The process exited before shutdownOnSignals had shut down the actor system. " +
  "A framework, a file watcher or another signal listener has ended the process. " +
  "See docs/how-to/frameworks.md.";
const IN_WORKER = "shutdownOnSignals is ignored, because a worker thread receives no signals. " +
  "Call system.shutdown() before the thread is terminated. See docs/how-to/frameworks.md.";

/** Shuts down `system` on a signal. A signal during the start takes effect after `started`. */
export function shutDownOnSignals(system: ActorSystem, started: Promise<void>): void {
  if (!isMainThread && RUNTIME === "node") return warnOnce(IN_WORKER);
  const listener = sharedAcrossCopies("signalListener", () => new SignalListener());
  const remove = listener.add(() => started.then(() => system.shutdown(), () => {}));
  void started.then(() => system.down(system.root)).then(() => system.shutdown())
    .then(remove, remove);
}

class SignalListener {
  readonly #shutdowns = new Set<() => Promise<void>>();
  readonly #others = new OtherListeners();
  /** Whether another listener has received the latest signal, and is thus in charge of the exit. */
  #isHandledElsewhere = false;
  /** The signal that has started the shutdown. */
  #first: { readonly signal: Signal; readonly copiesUntil: number } | undefined;

  /** Returns a function that removes `shutDown`. */
  add(shutDown: () => Promise<void>): () => void {
    if (!this.#isNeeded) this.#listen();
    this.#shutdowns.add(shutDown);
    return () => {
      this.#shutdowns.delete(shutDown);
      if (!this.#isNeeded) this.#stopListening();
    };
  }

  get #isNeeded(): boolean {
    return this.#shutdowns.size > 0 || this.#first !== undefined;
  }

  /** Deno passes no argument to a listener. */
  readonly #listeners = {
    SIGINT: (): void => void this.#handle("SIGINT"),
    SIGTERM: (): void => void this.#handle("SIGTERM"),
  };

  /** As the first listener, troupe can report a listener that ends the process at once. */
  #listen(): void {
    this.#others.watch();
    for (const signal of SIGNALS) process.prependListener(signal, this.#listeners[signal]);
  }

  #stopListening(): void {
    this.#others.unwatch();
    for (const signal of SIGNALS) process.off(signal, this.#listeners[signal]);
  }

  async #handle(signal: Signal): Promise<void> {
    const others = this.#others.count(signal);
    this.#isHandledElsewhere = others > countPassiveListeners();
    if (this.#first !== undefined) {
      if (signal === this.#first.signal && performance.now() < this.#first.copiesUntil) return;
      process.off("exit", reportEarlyExit);
      process.exit(EXIT_CODES[signal]);
    }
    const copiesUntil = mayBeCopied(signal, others) ? performance.now() + COPY_WINDOW_MS : 0;
    this.#first = { signal, copiesUntil };
    await this.#shutDownAll();
    if (this.#isHandledElsewhere) {
      // Removing the last listener would lose a copy that has been raised but not delivered.
      await new Promise((resolve) =>
        setTimeout(resolve, Math.max(0, copiesUntil - performance.now()))
      );
      await this.#shutDownAll();
    }
    this.#first = undefined;
    this.#stopListening();
    if (!this.#isHandledElsewhere) return endProcess(signal);
    timers.setTimeout(() => this.#handleOverdueExit(signal), EXIT_TIMEOUT_MS).unref();
  }

  /** The other listener may only have logged the signal, which leaves a server without actors. */
  #handleOverdueExit(signal: Signal): void {
    // The program has started a new system, so it continues on purpose.
    if (this.#isNeeded) return;
    const hasListener = process.listenerCount(signal) > countPassiveListeners();
    console.error(
      `The process is still running ${EXIT_TIMEOUT_MS / 1_000} s after shutdownOnSignals shut ` +
        `down the actor system${hasListener ? "" : ", and exits now"}. ` +
        `End the process in your ${signal} listener. See docs/how-to/frameworks.md.`,
    );
    if (!hasListener) endProcess(signal);
  }

  async #shutDownAll(): Promise<void> {
    process.on("exit", reportEarlyExit);
    // The loop also visits the systems that start during the shutdown.
    while (this.#shutdowns.size > 0) {
      const shutdowns = [...this.#shutdowns];
      this.#shutdowns.clear();
      await Promise.allSettled(shutdowns.map((shutDown) => shutDown()));
    }
    process.off("exit", reportEarlyExit);
  }
}

function endProcess(signal: Signal): void {
  const hasListeners = process.listenerCount(signal) > 0;
  // `deno run --watch` only simulates SIGTERM, and a real signal would end the watcher too.
  const mayBeSimulated = RUNTIME === "deno" && signal === "SIGTERM";
  if (hasListeners || !mayBeSimulated) process.kill(process.pid, signal);
  // The first process of a container ignores a signal for which it has no listener.
  if (!hasListeners) process.exit(EXIT_CODES[signal]);
}

/**
 * Another listener, such as that of Vite, can raise the signal again. Ctrl+C signals every process
 * of a command, and a parent such as npm then forwards a copy.
 */
function mayBeCopied(signal: Signal, otherListeners: number): boolean {
  const { isatty } = process.getBuiltinModule("node:tty");
  return otherListeners > 0 || signal === "SIGINT" && [0, 1, 2].some(isatty);
}

/** A process warning would be printed on the next tick, which never runs. */
function reportEarlyExit(): void {
  console.error(EARLY_EXIT);
}
