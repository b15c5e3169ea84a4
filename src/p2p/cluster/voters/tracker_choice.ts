// Makes a chosen peer the tracker. A resignation names no successor, so the voters of this machine
// veto the other candidates for the length of one election.

import { unlessAborted } from "../../../actors/clock.ts";
import { NoProcError, toError } from "../../../actors/mod.ts";
import { timersOf } from "../../../distributed/election/mod.ts";
import { NoAgreementError, NotAVoterError, NotElectedError } from "../../peer/errors.ts";
import { peerName } from "../../peer/directory.ts";
import type { VetoProtocol } from "../../peer/policy/vetoes.ts";
import { Semaphore } from "../../sharing/throttles.ts";
import type { Agreement, PeerElectionOptions, PeerView } from "../api.ts";
import { type ClusterContext, type TrackerWaitOptions, untilAgreed } from "../context.ts";
import { currentTracker } from "../events/view.ts";
import { describeDisagreement } from "../faults/disagreement.ts";
import { describeRecordProblems } from "./voter_outlook.ts";

/** Each attempt can depose a tracker, so a peer that cannot win must not keep trying. */
const MAX_ATTEMPTS = 3;
const MIN_DEFAULT_TIMEOUT_MS = 10_000;

const EXITED = "it exited during the election. Try again after its restart";

/** Implements `election({ win: true })`. */
export class TrackerChoice {
  readonly #cluster: ClusterContext;
  /** Concurrent calls take turns, because their vetoes together would exclude every candidate. */
  readonly #turns = new Semaphore(1);

  constructor(cluster: ClusterContext) {
    this.#cluster = cluster;
  }

  /** The time for the old tracker's lease to end, and for one round of votes. */
  get #electionMs(): number {
    const { timeoutMin, timeoutMax } = timersOf(this.#cluster.options);
    return timeoutMin + timeoutMax;
  }

  /**
   * Resolves when the peers follow the local peer `id`.
   *
   * @throws NotElectedError, NotAVoterError
   */
  async elect(id: string, options: PeerElectionOptions): Promise<void> {
    const { backend, events, ending } = this.#cluster;
    const { timeout = Math.max(MIN_DEFAULT_TIMEOUT_MS, MAX_ATTEMPTS * this.#electionMs) } = options;
    const failure = new AbortController();
    const fail = (why: string): void => failure.abort(new NotElectedError(id, why));
    const signal = AbortSignal.any(
      [options.signal, ending.signal, failure.signal].filter((each) => each !== undefined),
    );
    using _timer = backend.after(
      timeout,
      () => fail(`it did not win within ${timeout} ms. ${this.#explainDefeat(id)}`),
    );
    using _exit = events.on("peer.down", ({ data }) => {
      if (data.peer === id) fail(EXITED);
    });
    if (!events.view.get(id)?.up) fail("it is down. Restart it, or choose another peer");
    try {
      await backend.wait(`the election of ${id}`, this.#campaignUntilElected(id, signal));
    } catch (error) {
      // A request to the peer can fail before its exit is reported.
      if (error instanceof NoProcError) fail(EXITED);
      throw signal.aborted ? toError(signal.reason) : error;
    }
  }

  async #campaignUntilElected(id: string, signal: AbortSignal): Promise<void> {
    using _turn = await this.#turns.acquire(0, signal);
    // Other machines veto nobody. There, each resignation passes the role on to the next voter.
    const remoteVoters = this.#listVoters().filter(({ machine }) => machine !== undefined);
    const attempts = MAX_ATTEMPTS + remoteVoters.length;
    for (let attempt = 0; attempt < attempts; attempt++) {
      await this.#campaign(id, signal);
      const { tracker } = await this.#awaitAgreement({ timeout: Infinity, signal });
      if (tracker === id) return;
    }
    throw new NotElectedError(id, `it failed in ${attempts} attempts. ${this.#explainDefeat(id)}`);
  }

  /** Runs one election, in which the local voters support only `id`. */
  async #campaign(id: string, signal: AbortSignal): Promise<void> {
    const peer = this.#cluster.peer(id).with({ timeout: Infinity, signal });
    // Nothing is vetoed until the peer has responded.
    const { role, lost } = await peer.ask.status();
    if (role === "tracker") return;
    if (role === "learner") throw new NotAVoterError(id, lost);
    const above = currentTracker(this.#cluster.view())?.epoch ?? 0;
    try {
      await unlessAborted(this.#favor(id), signal);
      await peer.ask.campaign();
      await this.#awaitAgreement({ above, timeout: this.#electionMs, signal });
    } catch (error) {
      if (!(error instanceof NoAgreementError)) throw error;
    } finally {
      void this.#favor(undefined);
    }
  }

  /** Sets or lifts the vetoes. A voter that does not respond in time is left out. */
  async #favor(candidate: string | undefined): Promise<void> {
    const { registry, options } = this.#cluster;
    const timeout = timersOf(options).timeoutMin;
    const localVoters = this.#listVoters().filter(({ machine }) => machine === undefined);
    await Promise.allSettled(localVoters.map(({ id }) => {
      const voter = registry.via<VetoProtocol>(peerName(id)).with({ timeout });
      return voter.ask.favor(candidate, timeout + this.#electionMs);
    }));
  }

  #listVoters(): PeerView[] {
    return this.#cluster.view().filter(({ up, role }) => up && role !== "learner");
  }

  #findAgreement(): Agreement | undefined {
    const { quorumSide, view } = this.#cluster.events;
    return quorumSide.findAgreement(view.values(), true);
  }

  #awaitAgreement(options: TrackerWaitOptions): Promise<Agreement> {
    return untilAgreed(this.#cluster, () => this.#findAgreement(), options);
  }

  #explainDefeat(id: string): string {
    const { events } = this.#cluster;
    if (events.vetoes.wasVetoedLately(id)) return `The policy's supports() vetoed ${id}`;
    const [diskProblem] = describeRecordProblems(
      events.recordProblems.filter(({ peer }) => peer === id),
    );
    if (diskProblem !== undefined) return diskProblem;
    const agreed = this.#findAgreement();
    return agreed === undefined
      ? `There is no agreed tracker: ${describeDisagreement(this.#cluster.view())}`
      : `The tracker is ${agreed.tracker}. Check whether ${id} is paused, slow or partitioned`;
  }
}
