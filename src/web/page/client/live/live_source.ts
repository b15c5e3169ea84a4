// The data source of the live page. It polls the server for events and sends it faults to inject.

import type { ReadonlySignal, Signal } from "@preact/signals";
import { signal } from "@preact/signals";
import type { PeerView } from "../../../../p2p/cluster/api.ts";
import { applyEvent } from "../../../../p2p/cluster/events/view.ts";
import type { ClusterUpdate, LiveEvent } from "../../../live/protocol.ts";
import { fetchPromptly } from "../fetch_promptly.ts";
import { toScenarioEntry } from "../../live/fault_line.ts";
import { indexAfter, insertByTime } from "../../history/by_time.ts";
import { LiveTraceBuilder } from "../../live/live_trace.ts";
import type { ManualFault, RunListener, Source, SourceCapabilities } from "../../source.ts";
import type { LiveStart } from "../../write_live_page.ts";

/** The time between polls for events. Browsers throttle this timer in hidden tabs. */
const POLL_INTERVAL_MS = 250;
/** The minimum time between updates that contain no events. Each update redraws the whole page. */
const IDLE_UPDATE_INTERVAL_MS = 900;
/** The time before the next poll after a failed request. */
const RETRY_DELAY_MS = 1_000;
/** How much history the page loads initially, in milliseconds and in events. */
const INITIAL_HISTORY_MS = 60_000;
const MAX_INITIAL_EVENTS = 5_000;
/** This many events are loaded whatever their age, so that a quiet cluster has an event log. */
const MIN_INITIAL_EVENTS = 500;

/** Connects the page to a running cluster through the server that served the page. */
export class LiveSource implements Source {
  readonly can: SourceCapabilities = {
    back: false,
    refusal: (verb) => {
      if (verb === "clock") return "Clock faults are available only in a simulation";
      return verb === "supervisor" && this.#supervisor === undefined
        ? "To crash the supervisor, start the cluster with troupe up --strategy one_for_one"
        : undefined;
    },
  };
  readonly #name: string;
  readonly #supervisor: LiveStart["supervisor"];
  /** The number of the last received event. Undefined makes the next poll reload the history. */
  #lastEventNumber: number | undefined;
  #isSuspended = false;
  #outdated = false;
  #localPeers: readonly string[] = [];
  /** Pairs of run time (`t`) and Unix time (`date`) in milliseconds, sorted by run time. */
  #wallTimes: { readonly t: number; readonly date: number }[] = [];
  readonly #isResponding: Signal<boolean> = signal(true);

  constructor(name: string, supervisor: LiveStart["supervisor"]) {
    this.#name = name;
    this.#supervisor = supervisor;
  }

  /** Whether the server answers, that is, whether the most recent poll succeeded. */
  get answers(): ReadonlySignal<boolean> {
    return this.#isResponding;
  }

  /**
   * Whether peers on other machines have joined or left since the event history was loaded. If so,
   * the page shows an outdated list of peers until `reload()` is called.
   */
  get outdated(): boolean {
    return this.#outdated;
  }

  /**
   * The IDs of the cluster's own peers, as opposed to peers on other machines. The page can start
   * downloads only on these peers.
   */
  get own(): readonly string[] {
    return this.#localPeers;
  }

  /**
   * Reloads the last minute of history, which bounds the memory of a page that is open for days.
   */
  reload(): void {
    this.#lastEventNumber = undefined;
    this.#isSuspended = false;
  }

  /** Stops delivering events until `reload()`, to limit memory while the user views the past. */
  suspend(): void {
    this.#isSuspended = true;
  }

  /**
   * Polls the server and streams the cluster's events to `listener` as trace lines, until the
   * result is disposed. A failed poll is reported and retried.
   */
  watch(listener: RunListener): Disposable {
    let over = false;
    /**
     * `lines` converts events to trace lines. `start` is the time at which the trace begins, and
     * `updatedAt` is the time of the last update. Both times are in milliseconds on the cluster's
     * clock.
     */
    let [lines, start, updatedAt] = [new LiveTraceBuilder([], 0), 0, 0];
    /**
     * The peer IDs that the listener already knows, joined by newlines. Comparing with this string
     * detects that peers have joined or left.
     */
    let known = "";
    const poll = async (): Promise<number> => {
      const { begin, events, now, last } = await fetchEventsAfter(this.#lastEventNumber);
      if (over) return POLL_INTERVAL_MS;
      this.#lastEventNumber = last;
      if (!this.#isResponding.value) listener.reportProblems([]);
      this.#isResponding.value = true;
      if (this.#isSuspended) return POLL_INTERVAL_MS;
      let pending = events;
      if (begin !== undefined) {
        const recent = events.findIndex(({ at }) => at >= now - INITIAL_HISTORY_MS);
        const first = Math.max(
          0,
          Math.min(recent < 0 ? events.length : recent, events.length - MIN_INITIAL_EVENTS),
          events.length - MAX_INITIAL_EVENTS,
        );
        pending = events.slice(first);
        start = Math.max(now - INITIAL_HISTORY_MS, pending[0]?.at ?? now);
        // Converting run times to wall-clock times needs a reference point at the start of the
        // trace. Use the last event before the displayed range. If there are no events, use the
        // browser's clock.
        this.#wallTimes = events.length === 0 ? [{ t: now - start, date: Date.now() }] : [];
        this.#recordWallTimes(events.slice(Math.max(0, first - 1), first), start);
        lines = new LiveTraceBuilder(
          applyEventsToPeers(begin.peers, events.slice(0, first)),
          start,
          pending[0]?.at,
        );
      }
      this.#recordWallTimes(pending, start);
      if (events.length === 0 && begin === undefined && now < updatedAt + IDLE_UPDATE_INTERVAL_MS) {
        return POLL_INTERVAL_MS;
      }
      updatedAt = now;
      const newLines = lines.convert(pending);
      const peers = lines.peers.map(({ id }) => id);
      if (begin !== undefined) {
        known = peers.join("\n");
        this.#localPeers = lines.peers.flatMap(({ id, machine }) =>
          machine === undefined ? id : []
        );
        const supervisor = this.#supervisor && { ...this.#supervisor, peers: this.#localPeers };
        listener.begin({ name: this.#name, peers, earliest: 0, supervisor });
      }
      this.#outdated = peers.join("\n") !== known;
      // The second argument is the time up to which the trace is complete. That is normally the
      // server's `now`. Threads report with varying delays, so an event can carry a later time,
      // which is then used instead.
      listener.addLines(newLines, Math.max(now, events.at(-1)?.at ?? 0) - start);
      return POLL_INTERVAL_MS;
    };
    const again = (): void => {
      if (over) return;
      poll().catch((error: unknown) => {
        this.#isResponding.value = false;
        const why = error instanceof Error ? error.message.trim() : String(error);
        listener.reportProblems([
          `${this.#name} does not answer (${why}). What you see is how it was last.`,
        ]);
        return RETRY_DELAY_MS;
      }).then((ms) => setTimeout(again, ms));
    };
    again();
    return { [Symbol.dispose]: () => void (over = true) };
  }

  /** Stores each event's run time and wall-clock time, so that `dateOf()` can convert them. */
  #recordWallTimes(events: readonly LiveEvent[], start: number): void {
    for (const { at, time } of events) {
      const date = Date.parse(time ?? "");
      if (date > 0) insertByTime(this.#wallTimes, { t: at - start, date }, (event) => event.t);
    }
  }

  dateOf(t: number): Date {
    const before = indexAfter(this.#wallTimes, t, (event) => event.t) - 1;
    const known = this.#wallTimes[Math.max(0, before)];
    return new Date(known === undefined ? Date.now() : known.date + t - known.t);
  }

  async inject(fault: ManualFault): Promise<void> {
    await this.ask("fault", toScenarioEntry(fault));
  }

  /**
   * Calls a method of the cluster's control socket and returns the result. Rejects with the
   * server's error message and `code`. See docs/reference/control_socket.md for the methods.
   */
  async ask(method: string, params: Readonly<Record<string, unknown>> = {}): Promise<unknown> {
    const body = JSON.stringify({ method, params });
    let answer = await parseReply(fetch("ask", { method: "POST", body }));
    // If a call is slow, the server replies with a ticket number (`later`) instead of keeping the
    // connection open. Poll with that number until the result is ready.
    while (answer.later !== undefined) {
      answer = await parseReply(fetch(`answer?number=${answer.later}`));
    }
    if (answer.error !== undefined) {
      const { message, code } = answer.error;
      throw Object.assign(new Error(message), { code });
    }
    return answer.result;
  }
}

interface ControlReply {
  readonly result?: unknown;
  readonly error?: { readonly message: string; readonly code: string };
  readonly later?: number;
}

async function parseReply(asked: Promise<Response>): Promise<ControlReply> {
  return await (await asked).json() as ControlReply;
}

/**
 * Fetches the cluster events after the event number `lastEventNumber`. If `lastEventNumber` is undefined, fetches the
 * recent history and the initial state of the peers.
 */
async function fetchEventsAfter(lastEventNumber: number | undefined): Promise<ClusterUpdate> {
  const answer = await fetchPromptly(
    lastEventNumber === undefined ? "news" : `news?after=${lastEventNumber}`,
  );
  if (!answer.ok) throw new Error(await answer.text());
  return await answer.json() as ClusterUpdate;
}

function applyEventsToPeers(
  peers: readonly PeerView[],
  events: readonly LiveEvent[],
): readonly PeerView[] {
  const view = new Map(peers.map((peer) => [peer.id, peer]));
  return [...events.reduce<ReadonlyMap<string, PeerView>>(applyEvent, view).values()];
}
