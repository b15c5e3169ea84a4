// Implements `registry.watch()`, `registry.changes()` and `registry.waitFor()`.

import { type Lifetime, offAbort, onAbort } from "../cell/lifetime.ts";
import { makeRef, type Sender } from "../refs/make_ref.ts";
import {
  type ActorId,
  type ActorRef,
  AskAbortedError,
  AskTimeoutError,
  type Clock,
  type Entry,
  type Methods,
  type NameQuery,
  type RegistryEvent,
  WatcherTooSlowError,
} from "../mod.ts";
import { nearest } from "../util/text.ts";
import type { Watches } from "./watches.ts";
import type { NameRecord, RegistryChange } from "./wire.ts";
import { rejectWithAwaitingFrames } from "../util/awaiting_frames.ts";

interface WatchSink {
  /**
   * `counts` is false for the initial snapshot, which is exempt from the limit on unhandled events.
   */
  event(event: RegistryEvent, counts: boolean): void;
  /**
   * Called when the signal is aborted or the actor exits, but not when the watch is disposed of.
   */
  over?(): void;
}

/** The owner of a name watch, with the lifetime and signal that end the watch. */
export interface WatchOwner {
  readonly watches: Watches;
  readonly sender: Sender;
  readonly lifetime: Lifetime;
  readonly signal: AbortSignal | undefined;
}

/** The watch runs until it is disposed of, its signal is aborted, or its actor exits. */
export function watchNames(watcher: WatchOwner, query: NameQuery, sink: WatchSink): Disposable {
  const { watches, sender, lifetime, signal } = watcher;
  let live = true;
  const dispose = (): void => {
    if (!live) return;
    live = false;
    lifetime.delete(end);
    offAbort(signal, end);
    watch?.[Symbol.dispose]();
  };
  const end = (): void => {
    if (!live) return;
    dispose();
    sink.over?.();
  };
  const ended = lifetime.over || signal?.aborted === true;
  const watch = ended ? undefined : watches.open<NameRecord>(
    { kind: "names", query },
    {
      changed(changes, first) {
        for (const change of changes) live && sink.event(toEvent(change, sender), !first);
      },
      synced: () => live && sink.event({ type: "synced" }, false),
    },
  );
  if (ended) end();
  else {
    lifetime.add(end);
    onAbort(signal, end);
  }
  return { [Symbol.dispose]: dispose };
}

/** Converts an internal name record to a public entry whose ref is bound to `sender`. */
export function toEntry(record: NameRecord, sender: Sender): Entry {
  return {
    name: record.name,
    ref: makeRef(sender, record.id, record.name),
    meta: record.meta,
  };
}

function toEvent(change: RegistryChange<NameRecord>, sender: Sender): RegistryEvent {
  const entry = toEntry(change.item, sender);
  return change.type === "added"
    ? { type: "registered", entry }
    : { type: "unregistered", entry, reason: change.reason };
}

/** After this fraction of the timeout, similar names are fetched for the error's suggestion. */
const SUGGESTION_TIMEOUT_FRACTION = 0.8;

interface WaitForServices {
  readonly clock: Clock;
  isAlive(id: ActorId): boolean;
  /** Returns the registered names that start with the same character as `name`. */
  findSimilarName(name: string): Promise<readonly string[]>;
}

/**
 * Waits up to `timeout` milliseconds for `name` to be registered. The result bypasses the caller's
 * mailbox, so an actor can wait in its `init`.
 */
export function waitForName<P extends Methods<P>>(
  watcher: WatchOwner,
  node: WaitForServices,
  name: string,
  timeout: number,
): Promise<ActorRef<P>> {
  const { signal, lifetime } = watcher;
  const aborted = (): AskAbortedError => {
    const why = lifetime.over ? lifetime.reason : signal?.reason;
    return new AskAbortedError(name, "waitFor", why, "no");
  };
  if (lifetime.over || signal?.aborted) return Promise.reject(aborted());
  return new Promise((resolve, reject) => {
    let near: string | undefined;
    const doubt = (): void => {
      // Ignore a failure, because the suggestion is optional.
      node.findSimilarName(name).then((names) => near = nearest(name, names), () => {});
    };
    const late = (): void => {
      watch[Symbol.dispose]();
      const hint = near === undefined
        ? "Check the name, or pass a longer timeout"
        : `Did you mean "${near}"?`;
      const message = `No actor registered the name "${name}" within ${timeout} ms. ${hint}`;
      rejectWithAwaitingFrames(
        { resolve, reject },
        () => new AskTimeoutError(name, "waitFor", timeout, "no", message),
      );
    };
    const timers = timeout === Infinity ? [] : [
      node.clock.setTimeout(doubt, timeout * SUGGESTION_TIMEOUT_FRACTION),
      node.clock.setTimeout(late, timeout),
    ];
    const stop = (): void => timers.forEach((timer) => timer[Symbol.dispose]());
    const watch = watchNames(
      watcher,
      { name },
      {
        event(event) {
          if (event.type !== "registered" || !node.isAlive(event.entry.ref.id)) return;
          stop();
          watch[Symbol.dispose]();
          resolve(event.entry.ref.as<P>());
        },
        over() {
          stop();
          reject(aborted());
        },
      },
    );
  });
}

type Result = IteratorResult<RegistryEvent, undefined>;

const DONE: Result = Object.freeze({ done: true, value: undefined });

/** Returns a name watch as an async iterable. Each iteration opens its own watch. */
export function nameChanges(
  watcher: WatchOwner,
  query: NameQuery,
  limit: number,
): AsyncIterable<RegistryEvent> {
  return { [Symbol.asyncIterator]: () => new ChangeIterator(watcher, query, limit) };
}

/**
 * The iterator of `registry.changes()`. It is not a generator, because a generator cannot be closed
 * while it awaits.
 */
class ChangeIterator implements AsyncIterator<RegistryEvent, undefined> {
  readonly #watcher: WatchOwner;
  readonly #query: NameQuery;
  readonly #backlog: ChangeCounter;
  #queue: { readonly event: RegistryEvent; readonly counts: boolean }[] = [];
  /** The resolvers of the `next()` calls that are waiting for an event. */
  #waiting: ((result: Result) => void)[] = [];
  #watch: Disposable | undefined;
  #over = false;
  /** The error with which the next `next()` call rejects. It is reported only once. */
  #error: Error | undefined;

  constructor(watcher: WatchOwner, query: NameQuery, limit: number) {
    this.#watcher = watcher;
    this.#query = query;
    this.#backlog = new ChangeCounter(limit);
  }

  next(): Promise<Result> {
    this.#begin();
    const error = this.#error;
    if (error !== undefined) {
      this.#error = undefined;
      return Promise.reject(error);
    }
    const first = this.#queue.shift();
    if (first !== undefined) {
      if (first.counts) this.#backlog.taken();
      return Promise.resolve({ done: false, value: first.event });
    }
    if (this.#over) return Promise.resolve(DONE);
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  return(): Promise<Result> {
    this.#end(undefined);
    return Promise.resolve(DONE);
  }

  #begin(): void {
    if (this.#watch !== undefined || this.#over) return;
    this.#watch = watchNames(this.#watcher, this.#query, {
      event: (event, counts) => this.#event(event, counts),
      over: () => this.#end(undefined),
    });
  }

  /** Delivers or buffers `event`. Ends the iteration with an error if the buffer is full. */
  #event(event: RegistryEvent, counts: boolean): void {
    if (this.#over) return;
    const settle = this.#waiting.shift();
    if (settle !== undefined) return settle({ done: false, value: event });
    if (counts && !this.#backlog.add()) {
      return this.#end(new WatcherTooSlowError(this.#backlog.limit));
    }
    this.#queue.push({ event, counts });
  }

  /** Discards buffered events. If `error` is set, the following `next()` call rejects with it. */
  #end(error: Error | undefined): void {
    if (this.#over) return;
    this.#over = true;
    this.#error = error;
    this.#queue = [];
    this.#watch?.[Symbol.dispose]();
    for (const settle of this.#waiting) settle(DONE);
    this.#waiting = [];
  }
}

/** Counts a watcher's undelivered changes against a limit. */
class ChangeCounter {
  readonly limit: number;
  #size = 0;

  constructor(limit: number) {
    this.limit = limit;
  }

  /** Counts a new undelivered change. Returns false if that exceeds the limit. */
  add(): boolean {
    return ++this.#size <= this.limit;
  }

  taken(): void {
    this.#size--;
  }
}

type Listener = (event: RegistryEvent) => void;

/** Calls a listener outside actors synchronously. Its errors become unhandled rejections. */
export function directSink(on: Listener): WatchSink {
  return {
    event(event) {
      try {
        on(event);
      } catch (error) {
        void Promise.reject(error);
      }
    },
  };
}

/**
 * Creates a sink that calls a listener through its actor's mailbox. The watch fails if more than
 * `limit` changes are queued.
 *
 * @param end closes the watch
 * @param onEnd receives the error if the limit is exceeded. Without it, the actor crashes with the
 * error.
 */
export function mailboxSink(
  post: (callback: () => void) => void,
  on: Listener,
  limit: number,
  end: () => void,
  onEnd: ((error: WatcherTooSlowError) => void) | undefined,
): { readonly sink: WatchSink; close(): void } {
  const backlog = new ChangeCounter(limit);
  let live = true;
  const tooSlow = (): void => {
    const error = new WatcherTooSlowError(limit);
    live = false;
    end();
    post(() => {
      if (onEnd === undefined) throw error;
      onEnd(error);
    });
  };
  return {
    sink: {
      event(event, counts) {
        if (!live) return;
        if (counts && !backlog.add()) return tooSlow();
        post(() => {
          if (counts) backlog.taken();
          // Return the listener's result to the mailbox. If the result is a promise, the actor
          // awaits it before the next message, and crashes if it rejects.
          return live ? on(event) : undefined;
        });
      },
    },
    close: () => void (live = false),
  };
}
