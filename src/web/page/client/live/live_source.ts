// The data source of the live page. It polls the server for events and sends it faults to inject.

import { type Signal, signal } from "@preact/signals";
import type { TraceLine } from "../../../../lab/run/mod.ts";
import { untimedFaultToFile } from "../../../../lab/scenario/to_file.ts";
import type { ClusterUpdate, LiveEvent, LiveStatus } from "../../../live/protocol.ts";
import { fetchPromptly } from "../fetch_promptly.ts";
import { indexAfter, insertByTime } from "../../history/by_time.ts";
import type { EndedDownload } from "../../live/downloads.ts";
import { LiveTraceBuilder } from "../../live/live_trace.ts";
import { findOpeningState } from "../../live/opening_state.ts";
import type { ManualFault, RunListener, Source, SourceCapabilities } from "../../source.ts";
import type { LiveStart } from "../../write_live_page.ts";

/** The time between polls for events. Browsers throttle this timer in hidden tabs. */
const POLL_INTERVAL_MS = 250;
/** The minimum time between updates that contain no events. Each update redraws the whole page. */
const IDLE_UPDATE_INTERVAL_MS = 900;
/** The time before the next poll after a failed request. */
const RETRY_DELAY_MS = 1_000;
/** The time between requests for the cluster's status while it emits no events. */
const STATUS_INTERVAL_MS = 1_000;

/** Connects the page to a running cluster through the server that served the page. */
export class LiveSource implements Source {
  readonly can: SourceCapabilities = {
    back: false,
    refusal: (verb) => {
      if (verb === "clock") return "Clock faults are available only in a simulation";
      return verb === "supervisor" && this.#cluster.plan.supervisor === undefined
        ? "To crash the supervisor, start the cluster with troupe up --strategy one_for_one"
        : undefined;
    },
  };
  readonly present: Signal<LiveStatus | undefined> = signal(undefined);
  readonly #cluster: LiveStart;
  /** The `performance.now()` time of the latest status. `Infinity` while a request is pending. */
  #statusReadAt = -Infinity;
  /** The downloads that this page has requested, until they end. */
  readonly requests: Signal<readonly Omit<EndedDownload, "tone" | "outcome">[]> = signal([]);
  /** The requests that have failed. One that fails before its transfer begins has no event. */
  readonly failures: Signal<readonly TraceLine[]> = signal([]);
  /** Whether the next poll reloads the history. */
  #needsHistory = true;
  /** The number of the last received event. */
  #lastEventNumber: number | undefined;
  #isSuspended = false;
  #outdated = false;
  /** Pairs of run time (`t`) and Unix time (`date`) in milliseconds, sorted by run time. */
  #wallTimes: { readonly t: number; readonly date: number }[] = [];

  constructor(cluster: LiveStart) {
    this.#cluster = cluster;
  }

  /**
   * Whether the listener needs a `reload()`, because events were withheld from it, or because peers
   * on other machines have joined or left.
   */
  get outdated(): boolean {
    return this.#outdated || this.#isSuspended;
  }

  /** The IDs of this machine's peers. The page can start downloads only on these peers. */
  get own(): readonly string[] {
    return this.present.value?.peers.flatMap(({ id, machine }) => machine ? [] : id) ?? [];
  }

  /** Reloads the last minute of history, which bounds the page's memory. */
  reload(): void {
    this.#needsHistory = true;
  }

  /** Stops delivering events until the history is reloaded, which limits the page's memory. */
  suspend(): void {
    this.#isSuspended = true;
  }

  /** Polls the server, and converts its events to trace lines. A failed poll is retried. */
  watch(listener: RunListener): void {
    let hasFailed = false;
    /** The time of the last update is on the cluster's clock. */
    let [lines, updatedAt] = [new LiveTraceBuilder([], 0), 0];
    /** The peer IDs that the listener knows, joined by newlines. */
    let known = "";
    const poll = async (): Promise<number> => {
      const after = this.#needsHistory ? "" : `?after=${this.#lastEventNumber}`;
      const update = await this.#receive<ClusterUpdate>(fetchPromptly(`news${after}`));
      const { begin, events, now, last } = update;
      const opening = begin && findOpeningState(update, await this.#readStatus());
      this.#lastEventNumber = last;
      if (hasFailed) listener.reportProblems([]);
      hasFailed = false;
      const restMs = events.length > 0 ? 0 : STATUS_INTERVAL_MS;
      // The next poll reports a cluster that does not answer.
      if (performance.now() - this.#statusReadAt > restMs) this.#readStatus().catch(() => {});
      if (after === "") this.#needsHistory = this.#isSuspended = false;
      if (this.#isSuspended) return POLL_INTERVAL_MS;
      const pending = opening?.events ?? events;
      if (opening !== undefined) {
        // If no event relates run times to wall-clock times, use the browser's clock.
        this.#wallTimes = events.length === 0 ? [{ t: now, date: Date.now() }] : [];
        lines = new LiveTraceBuilder(opening.peers, Math.min(opening.start, pending[0]?.at ?? now));
      }
      this.#recordWallTimes(pending);
      if (events.length === 0 && begin === undefined && now < updatedAt + IDLE_UPDATE_INTERVAL_MS) {
        return POLL_INTERVAL_MS;
      }
      updatedAt = now;
      const newLines = lines.convert(pending);
      const peers = lines.peers.map(({ id }) => id);
      if (opening !== undefined) {
        known = peers.join("\n");
        const { name, plan } = this.#cluster;
        const supervisor = plan.supervisor && { ...plan.supervisor, peers: this.own };
        const voting = { ...plan, voters: opening.voters ?? plan.voters ?? peers.length };
        listener.begin({ name, peers, earliest: opening.start, supervisor, voting });
      }
      this.#outdated = peers.join("\n") !== known;
      // Threads report with varying delays, so an event can be later than the server's `now`.
      listener.addLines(newLines, Math.max(now, events.at(-1)?.at ?? 0));
      return POLL_INTERVAL_MS;
    };
    const again = (): void => {
      poll().catch(({ message }: Error) => {
        hasFailed = true;
        this.present.value = undefined;
        listener.reportProblems([`${message} The page shows its last known state.`]);
        return RETRY_DELAY_MS;
      }).then((ms) => setTimeout(again, ms));
    };
    again();
  }

  async #readStatus(): Promise<LiveStatus> {
    this.#statusReadAt = Infinity;
    const status = this.ask("status").finally(() => this.#statusReadAt = performance.now());
    return this.present.value = await status as LiveStatus;
  }

  /** Returns the JSON of a response. Rejects with a message that names the cluster. */
  async #receive<T>(request: Promise<Response>): Promise<T> {
    const response = await request.catch(() => undefined);
    const body = await response?.json().catch(() => undefined);
    if (body !== undefined) return body;
    const why = response?.status === 403
      ? "Open the URL that troupe printed at its latest start."
      : "Check that it still runs.";
    throw new Error(`${this.#cluster.name} does not answer. ${why}`);
  }

  /** Stores each event's run time and wall-clock time, so that `dateOf()` can convert them. */
  #recordWallTimes(events: readonly LiveEvent[]): void {
    for (const { at, time } of events) {
      const date = Date.parse(time ?? "");
      if (date > 0) insertByTime(this.#wallTimes, { t: at, date }, (event) => event.t);
    }
  }

  dateOf(t: number): Date {
    const before = indexAfter(this.#wallTimes, t, (event) => event.t) - 1;
    const known = this.#wallTimes[Math.max(0, before)];
    return new Date(known === undefined ? Date.now() : known.date + t - known.t);
  }

  async inject(fault: ManualFault): Promise<void> {
    const ids = fault.with?.["faults"];
    await (ids ? this.ask("fault.end", { ids }) : this.ask("fault", untimedFaultToFile(fault)));
  }

  /**
   * Calls a method of the cluster's control socket and returns the result. Rejects with the
   * server's error message and `code`. See docs/reference/control_socket.md for the methods.
   */
  async ask(method: string, params: Readonly<Record<string, unknown>> = {}): Promise<unknown> {
    const body = JSON.stringify({ method, params });
    let answer = await this.#receive<ControlReply>(fetch("ask", { method: "POST", body }));
    // If a call is slow, the server replies with a ticket number (`later`) instead of keeping the
    // connection open. Poll with that number until the result is ready.
    while (answer.later !== undefined) {
      answer = await this.#receive<ControlReply>(fetch(`answer?number=${answer.later}`));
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
