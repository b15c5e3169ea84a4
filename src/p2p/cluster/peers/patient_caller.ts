// Lets a program wait for a command of a peer for as long as that peer responds.

import { ActorError, AskTimeoutError, type NameRef } from "../../../actors/mod.ts";
import { PeerLink } from "../../peer/link/peer_link.ts";
import { LOCAL_FLOORS, QUERY_TIMEOUT_MS } from "../../peer/link/timing.ts";
import type { PeerProtocol } from "../../peer/mod.ts";
import { failoverAllowanceOf } from "../../peer/tracker/failover_allowance.ts";
import { MAX_WAIT_MS } from "../../sharing/download/holder_health.ts";
import type { ClusterContext } from "../context.ts";
import { electionChoices } from "../options.ts";

type Ref = NameRef<PeerProtocol>;

/** Longer than the peer's own wait for a tracker, so that the caller gets `no_tracker`. */
const REQUEST_TIMEOUT_MS = 3 * QUERY_TIMEOUT_MS;

/** Returns the time limit in milliseconds for a short request to a peer of `cluster`. */
export function requestTimeoutOf({ options }: ClusterContext): number {
  return REQUEST_TIMEOUT_MS + failoverAllowanceOf(electionChoices(options));
}

/** Sends the commands for which the peer enforces its own time limit. */
export class PatientCaller {
  readonly #id: string;
  readonly #ref: Ref;
  readonly #silenceMs: number;
  readonly #link: PeerLink;
  readonly #now: () => number;
  /** When this thread is expected to have read what the peer has sent so far. */
  #caughtUpAt = 0;

  constructor(id: string, cluster: ClusterContext) {
    this.#id = id;
    this.#ref = cluster.peer(id).with({ timeout: MAX_WAIT_MS });
    this.#silenceMs = requestTimeoutOf(cluster);
    this.#now = () => cluster.system.now();
    // The link does not count the time by which its timer is late as the peer's silence.
    const setTimeout = (fn: () => void, ms: number): Disposable =>
      cluster.backend.after(ms + Math.max(0, this.#caughtUpAt - this.#now()), fn);
    const clock = { now: this.#now, setTimeout };
    const probed = this.#ref.with({ timeout: this.#silenceMs });
    this.#link = new PeerLink(clock, LOCAL_FLOORS, async () => ({
      upload: await probed.ask.queued(),
    }));
  }

  /**
   * Call for each event of the peer. On an overloaded machine, this thread reads messages many
   * seconds late, although its timers are punctual. The peer's replies are then as late as its events.
   */
  noteEvent(emittedAt: number): void {
    const now = this.#now();
    this.#caughtUpAt = now + (now - emittedAt);
  }

  /** @throws AskTimeoutError if the peer is silent; the errors of `send` */
  async ask<T>(name: string, send: (ref: Ref) => Promise<T>): Promise<T> {
    const silenceMs = this.#silenceMs;
    const stop = new AbortController();
    const recordReply = this.#link.expectReply(false);
    using _wait = this.#link.watch({
      silenceMs,
      graceMs: QUERY_TIMEOUT_MS,
      onReport: () => "waiting",
      onSilence: () => stop.abort(),
    });
    try {
      const reply = await send(this.#ref.with({ signal: stop.signal }));
      recordReply();
      return reply;
    } catch (error) {
      if (!stop.signal.aborted || !(error instanceof ActorError)) throw error;
      throw new AskTimeoutError(this.#id, name, silenceMs, error.delivered);
    }
  }
}
