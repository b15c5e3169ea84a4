// Changes the voter set: through the tracker, or by force if the quorum is lost.

import { ActorError, InvalidOptionError, NoProcError } from "../../../actors/mod.ts";
import { quorumOf } from "../../../distributed/election/mod.ts";
import { ElectorateError, NotTrackerError } from "../../peer/errors.ts";
import { peerOf } from "../../peer/args.ts";
import type { Agreement } from "../api.ts";
import type { ClusterContext } from "../context.ts";
import { KeyedLock } from "../peers/peer_lifecycle.ts";
import { machineNameOf } from "../targets.ts";
import { forceElectorate, lackOfQuorum, startGeneration } from "./lost_quorum.ts";
import { type Absence, missingText } from "./voter_outlook.ts";

/** The maximum number of attempts at a change that is interrupted, such as by a failover. */
const MAX_CHANGE_ATTEMPTS = 5;
/**
 * The time limit for the tracker to complete a change of the voter set. A tracker that lacks a
 * quorum steps down long before this limit.
 */
const CHANGE_TIMEOUT_MS = 10_000;
/** The time limit for a voter to report whether it has its vote record. */
const STATUS_TIMEOUT_MS = 1_000;

/** The pause before a change is requested again from a tracker that is busy with another change. */
const BUSY_RETRY_MS = 100;

type Change = { readonly add: string } | { readonly remove: string };

/** Adds and removes voters, and retries across tracker changes. */
export class VoterSetEditor {
  readonly #cluster: ClusterContext;
  /** Serializes changes, because a tracker accepts only one change at a time. */
  readonly #lock = new KeyedLock();

  constructor(cluster: ClusterContext) {
    this.#cluster = cluster;
  }

  /**
   * Adds peer `id` to the voter set and returns the new set. A peer that lost its record gets a new
   * voter ID.
   *
   * @throws InvalidOptionError if too few voters respond to form a quorum
   */
  add(id: string): Promise<readonly string[]> {
    return this.#lock.runExclusive(
      "electorate",
      () => this.#withPins([id], true, () => this.#add(id)),
    );
  }

  /**
   * Runs `change`, which edits the voter set. In a network, the tracker (leader) chooses voters
   * automatically and could undo the change. So this method first records an override: `peers` must
   * be voters if `votes` is true, and non-voters otherwise. The previous overrides are restored if
   * the change fails.
   */
  async #withPins<T>(
    peers: readonly string[],
    votes: boolean,
    change: () => Promise<T>,
  ): Promise<T> {
    const { network } = this.#cluster;
    if (network === undefined) return await change();
    const restore = await network.pin(peers, votes);
    try {
      return await change();
    } catch (error) {
      await restore();
      throw error;
    }
  }

  /** First removes any outdated voter IDs of the peer. Returns the new voter set. */
  async #add(id: string): Promise<readonly string[]> {
    const { voter, lost } = await this.#cluster.peer(id).ask.status();
    if (lost && !this.#cluster.peers.includes(id)) {
      const names = `run "troupe voters add ${id}" on ${machineNameOf(id)} to let it vote again`;
      throw new InvalidOptionError("peer", id, `a peer that still has its vote record: ${names}`);
    }
    const renewed = lost ? await this.#cluster.peer(id).ask.renew() : voter;
    for (const old of await this.#voters()) {
      if (peerOf(old) === id && old !== renewed) await this.#change(id, { remove: old });
    }
    return await this.#change(id, { add: renewed });
  }

  /**
   * Removes the peers `ids` from the voter set and returns the new set. The quorum check covers all
   * of them before any is removed. A tracker among them resigns first.
   *
   * @throws InvalidOptionError if no voter would remain, or too few remaining voters respond to
   * form a quorum
   */
  remove(...ids: readonly string[]): Promise<readonly string[]> {
    return this.#lock.runExclusive("electorate", () => this.#remove(ids));
  }

  /** Checks that a quorum would remain, and then removes the peers one at a time. */
  async #remove(ids: readonly string[]): Promise<readonly string[]> {
    let voters = await this.#voters();
    const left = voters.filter((voter) => !ids.includes(peerOf(voter)));
    const leaving = ids.join(" and ");
    const known = [...this.#cluster.view().map(({ id }) => id), ...voters.map(peerOf)];
    if (!ids.every((id) => known.includes(id))) {
      throw new InvalidOptionError("peer", leaving, `one of ${[...new Set(known)].join(", ")}`);
    }
    if (left.length === 0) {
      throw new InvalidOptionError("peer", leaving, "a peer that is not the last voter");
    }
    await this.#requireQuorum(leaving, left);
    return await this.#withPins(ids, false, async () => {
      for (const id of ids) {
        for (const voter of votersOf(id, voters)) {
          voters = await this.#change(id, { remove: voter });
        }
      }
      return voters;
    });
  }

  /** Replaces the voter set by force after the quorum was lost. */
  force(): Promise<readonly string[]> {
    const cluster = this.#cluster;
    const { network } = cluster;
    return this.#lock.runExclusive(
      "electorate",
      () => network === undefined ? forceElectorate(cluster) : startGeneration(cluster, network),
    );
  }

  /** Explains why no tracker can be elected. Returns undefined if a quorum may exist. */
  lackOfQuorum(): Promise<Error | undefined> {
    return lackOfQuorum(this.#cluster);
  }

  /**
   * Checks that the voters that remain after a removal can form a quorum, and throws otherwise. The
   * tracker (leader) would reject such a removal too, but only after waiting for the unavailable
   * voters.
   */
  async #requireQuorum(leaving: string, remaining: readonly string[]): Promise<void> {
    const absences = await Promise.all(remaining.map((voter) => this.#absenceOf(voter)));
    const unavailable = remaining.filter((_, i) => absences[i] !== undefined);
    if (
      remaining.length - unavailable.length >=
      quorumOf(this.#cluster.options, { voters: remaining })
    ) return;
    throw await this.#noQuorumError(leaving, { remove: leaving }, remaining, unavailable);
  }

  /** Returns why `voter` cannot vote, or undefined if it may be able to. */
  async #absenceOf(voter: string): Promise<Absence | undefined> {
    const peer = peerOf(voter);
    if (this.#cluster.lifecycle.staysDown(peer)) return "down";
    const ref = this.#cluster.peer(peer).with({ timeout: STATUS_TIMEOUT_MS });
    // If the peer does not respond, assume that it can still vote. It may only be restarting or
    // hanging.
    const status = await ref.ask.status().catch(() => undefined);
    return status !== undefined && (status.lost || status.voter !== voter) ? "lost" : undefined;
  }

  /** The error for a change that would leave no quorum. It explains each `missing` voter. */
  async #noQuorumError(
    id: string,
    change: Change,
    voters: readonly string[],
    missing: readonly string[],
  ): Promise<InvalidOptionError> {
    const why = await Promise.all(missing.map(async (voter) => ({
      peer: peerOf(voter),
      why: await this.#absenceOf(voter) ?? "silent" as const,
    })));
    const wanted = "add" in change
      ? "a peer that can vote now"
      : "a voter that the quorum can do without";
    const needed = quorumOf(this.#cluster.options, { voters });
    const expected =
      `${wanted}: ${needed} of ${voters.join(", ")} must be up to elect a tracker, but ` +
      `${missingText(why)}`;
    return new InvalidOptionError("peer", id, expected);
  }

  #voters(): Promise<readonly string[]> {
    return this.#withTracker(async ({ tracker }) =>
      (await this.#cluster.peer(tracker).ask.status()).voters
    );
  }

  /**
   * Asks the tracker to add or remove one voter ID of the peer `id`, and returns the new voter set.
   * If the tracker itself is to be removed, it resigns and its successor makes the change.
   */
  #change(id: string, change: Change): Promise<readonly string[]> {
    return this.#withTracker(async ({ tracker, epoch }) => {
      const ref = this.#cluster.peer(tracker).with({ timeout: CHANGE_TIMEOUT_MS });
      try {
        return await this.#whenIdle(() => ref.ask.reconfigure(epoch, change));
      } catch (error) {
        const { refusal, missing = [] } = error as Partial<ElectorateError>;
        if (refusal === "no_quorum") {
          const { voters } = await ref.ask.status();
          const next = "add" in change
            ? [...voters, change.add]
            : voters.filter((voter) => voter !== change.remove);
          throw await this.#noQuorumError(id, change, next, missing);
        }
        if (refusal !== "resign_first") throw error;
      }
      await ref.ask.resign(epoch);
      await this.#cluster.tracker({ above: epoch });
      throw new ElectorateError(id, change, "it is re-elected every time it resigns");
    });
  }

  /** Retries for up to `CHANGE_TIMEOUT_MS` while the tracker is busy with another change. */
  async #whenIdle<T>(request: () => Promise<T>): Promise<T> {
    for (let waited = 0;; waited += BUSY_RETRY_MS) {
      try {
        return await request();
      } catch (error) {
        const isBusy = error instanceof ElectorateError && error.refusal === "busy";
        if (!isBusy || waited >= CHANGE_TIMEOUT_MS) throw error;
      }
      await this.#cluster.sleep(BUSY_RETRY_MS);
    }
  }

  /**
   * Waits for a tracker with an epoch higher than `above`. If none is elected because the quorum is
   * lost, throws an error that says so.
   */
  async #tracker(above: number): Promise<Agreement> {
    try {
      // Accept a tracker (leader) that not all peers follow yet, because the peer that disagrees
      // may be the voter that is being removed.
      return await this.#cluster.tracker({ above });
    } catch (error) {
      throw await lackOfQuorum(this.#cluster) ?? error;
    }
  }

  /**
   * Runs `work` with the current tracker, and retries with its successor after a transient error.
   */
  async #withTracker<T>(work: (agreement: Agreement) => Promise<T>): Promise<T> {
    for (let above = 0, tried = 1;; tried++) {
      const agreement = await this.#tracker(above);
      try {
        return await work(agreement);
      } catch (error) {
        if (tried === MAX_CHANGE_ATTEMPTS || !isTransient(error)) throw error;
        // The tracker (leader) has exited or stepped down, but the cluster may still list it. Wait
        // for a tracker with a higher epoch (election term), so that the retry reaches its
        // successor.
        if (error instanceof NoProcError || error instanceof NotTrackerError) {
          above = agreement.epoch;
        }
      }
    }
  }
}

/** Whether a failed request is worth retrying, such as after a crash or a failover. */
function isTransient(error: unknown): boolean {
  return error instanceof ActorError || error instanceof NotTrackerError ||
    error instanceof ElectorateError;
}

/** Returns the voter IDs in `voters` that belong to peer `id`, or `[id]` if there are none. */
function votersOf(id: string, voters: readonly string[]): readonly string[] {
  const own = voters.filter((voter) => peerOf(voter) === id);
  return own.length === 0 ? [id] : own;
}
