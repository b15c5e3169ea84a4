// Keeps the voter set of a network up to date while this machine has the tracker.

import type { Connectivity } from "../../../distributed/net/gateway_api.ts";
import { bannedMachines, type MemberList } from "../../../distributed/net/membership/roster.ts";
import { ElectorateError } from "../../../distributed/voter/errors.ts";
import { peerOf } from "../../../distributed/voter/mod.ts";
import type { PeerView } from "../api.ts";
import type { ClusterContext } from "../context.ts";
import type { ClusterNetwork } from "../network.ts";
import { machineNameOf } from "../targets.ts";
import { type Candidate, type MachineFacts, nextVoterChange } from "./voter_plan.ts";
import type { ClusterEvent } from "../events/event_map.ts";

/** The interval at which the voter set is checked for voters to add or remove. */
const REVIEW_INTERVAL_MS = 1_000;
/** The interval while the tracker is the only voter, so that no voter can fall silent. */
const SOLE_VOTER_REVIEW_INTERVAL_MS = 10_000;
/** Delays the check after an event, so that one check covers a burst of events. */
const EVENT_DELAY_MS = 20;
/** How long a peer may take to report its state. */
const REPORT_TIMEOUT_MS = 1_000;
/** How long the tracker may take to add or remove one voter. */
const CHANGE_TIMEOUT_MS = 10_000;

/**
 * Keeps the voter set up to date while the tracker runs on this machine. Collects the state of all
 * peers, passes it to {@linkcode nextVoterChange}, and asks the tracker to apply the resulting
 * change.
 */
export class VoterManager implements Disposable {
  readonly #cluster: ClusterContext;
  readonly #network: ClusterNetwork;
  /** A cache of the voter IDs that running peers have reported, by peer ID. */
  readonly #voterIds = new Map<string, string>();
  /** When each connected machine connected. */
  readonly #connectedAt = new Map<string, number>();
  /** When each voter was first noticed not to respond to this machine's tracker. */
  #silentSince = new Map<string, number>();
  #connectivity: Connectivity = new Map();
  #timer: { readonly delay: number; readonly handle: Disposable } | undefined;
  #reviewing = false;
  /** Whether anything but a later event can call for a change of voters. */
  #needsPolling = false;
  #stopped = false;

  constructor(cluster: ClusterContext, network: ClusterNetwork) {
    this.#cluster = cluster;
    this.#network = network;
  }

  /** Must be called for every event of the cluster. */
  handleEvent({ kind, at, data }: ClusterEvent): void {
    if (kind === "network.sight") this.#connectivity = data.sight as Connectivity;
    else if (kind === "machine.down") this.#connectedAt.delete(data.machine);
    else if (kind === "machine.up") {
      const { machine } = data;
      if (!this.#connectedAt.has(machine)) this.#connectedAt.set(machine, at);
    } else if (kind === "peer.up" || kind === "peer.down") {
      this.#voterIds.delete(data.peer);
    } else if (kind !== "peer.role" && kind !== "network.known") return;
    this.#needsPolling = true;
    this.#schedule(EVENT_DELAY_MS);
  }

  /** Does nothing if a check is running, or is scheduled with at most `delay` milliseconds. */
  #schedule(delay: number): void {
    if (this.#stopped || this.#reviewing || (this.#timer?.delay ?? Infinity) <= delay) return;
    this.#timer?.handle[Symbol.dispose]();
    this.#timer = { delay, handle: this.#cluster.backend.after(delay, () => void this.#review()) };
  }

  get #ownTracker(): PeerView | undefined {
    return this.#cluster.view().find(({ role, machine }) =>
      role === "tracker" && machine === undefined
    );
  }

  /** Changes the voter set only if the tracker runs on this machine. */
  async #review(): Promise<void> {
    this.#timer = undefined;
    const tracker = this.#ownTracker;
    if (tracker === undefined) return this.#silentSince.clear();
    this.#reviewing = true;
    this.#needsPolling = false;
    // Ignore errors, because a change of leader or a lost connection can interrupt the update at
    // any point. The next periodic check tries again.
    const changed = await this.#applyNextChange(tracker).catch(() => {
      this.#needsPolling = true;
      return false;
    });
    this.#reviewing = false;
    const interval = this.#needsPolling ? REVIEW_INTERVAL_MS : SOLE_VOTER_REVIEW_INTERVAL_MS;
    this.#schedule(changed ? 0 : interval);
  }

  /** Applies the next change to the voter set, if any. Returns whether the set was changed. */
  async #applyNextChange(tracker: PeerView): Promise<boolean> {
    const change = nextVoterChange(await this.#candidates(tracker));
    if (change === undefined || this.#stopped) return false;
    const { ask } = this.#cluster.peer(tracker.id).with({ timeout: CHANGE_TIMEOUT_MS });
    try {
      await ask.reconfigure(tracker.epoch, change);
      return true;
    } catch (error) {
      if (!(error instanceof ElectorateError) || error.refusal !== "resign_first") throw error;
      await ask.resign(tracker.epoch);
      return false;
    }
  }

  /** Returns the current voters and the peers that follow `tracker`. */
  async #candidates(tracker: PeerView): Promise<Candidate[]> {
    const cluster = this.#cluster;
    const followers = () =>
      cluster.view().filter((peer) => peer.tracker === tracker.id && peer.epoch === tracker.epoch);
    await Promise.all(followers().map(({ id }) => this.#learnVoterId(id)));
    const { voters, missing = [] } = await cluster.peer(tracker.id)
      .with({ timeout: REPORT_TIMEOUT_MS }).ask.status();
    const roster = await this.#network.roster();
    const now = cluster.system.now();
    this.#silentSince = new Map(missing.map((id) => [id, this.#silentSince.get(id) ?? now]));
    const newcomers = followers().flatMap(({ id }) => this.#voterIds.get(id) ?? []);
    this.#needsPolling ||= voters.length > 1 || newcomers.length < followers().length;
    const banned = bannedMachines(roster.bans).map(({ name }) => name);
    return [...new Set([...voters, ...newcomers])].map((id): Candidate => {
      const peer = peerOf(id);
      const name = machineNameOf(peer);
      const record = roster.cards.find((each) => each.name === name);
      const silentSince = this.#silentSince.get(id);
      const isAway = cluster.events.view.get(peer)?.up !== true;
      const hasLeft = isAway && (record?.left === true || banned.includes(name));
      return {
        id,
        machine: this.#factsOf(name, roster, now),
        votes: voters.includes(id),
        leads: peer === tracker.id,
        // Each machine advertises how many of its peers may vote. If `laptop` advertises 2, then
        // `laptop-1` and `laptop-2` are willing to vote. If the number is not known yet, only peers
        // that already vote count as willing.
        mayVote: record?.voters === undefined
          ? voters.includes(id)
          : Number(peer.slice(name.length + 1)) <= record.voters,
        pin: roster.pins.find((pin) => pin.name === peer)?.votes,
        silentMs: silentSince === undefined ? undefined : now - silentSince,
        gone: peer !== tracker.id && (hasLeft || (this.#voterIds.get(peer) ?? id) !== id),
      };
    });
  }

  /** Machines are ranked as voters by these facts. */
  #factsOf(name: string, { cards }: MemberList, now: number): MachineFacts {
    return {
      name,
      connectedMs: now - (this.#connectedAt.get(name) ?? 0),
      startedAt: cards.find((record) => record.name === name)?.startedAt ?? Number.MAX_SAFE_INTEGER,
      directLinks: this.#connectivity.get(name)?.length ?? 0,
    };
  }

  /** The ID changes only after a restart, so each running peer is asked once. */
  async #learnVoterId(peer: string): Promise<void> {
    if (this.#voterIds.has(peer)) return;
    const report = await this.#cluster.peer(peer).with({ timeout: REPORT_TIMEOUT_MS }).ask
      .standing().catch(() => undefined);
    if (report?.lost === false) this.#voterIds.set(peer, report.voter);
  }

  [Symbol.dispose](): void {
    this.#stopped = true;
    this.#timer?.handle[Symbol.dispose]();
  }
}
