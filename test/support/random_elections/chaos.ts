// Injects a seed's random faults into the election-only simulator, checks that the peers recover,
// and aggregates the results of many seeds.

import {
  compareConfig,
  type Config,
  majority,
  type PeerId,
  type StepFunction,
} from "../../../src/distributed/election/mod.ts";
import type { Violation } from "../../../src/lab/election/invariants/mod.ts";
import {
  CHAOS_MS,
  generateSwarm,
  type Swarm,
  type SwarmFault,
  type SwarmFaultKind,
} from "./swarm.ts";
import type { Voter } from "./voter.ts";
import { ElectionWorld } from "./world.ts";

/** The result of one seed. */
export interface ChaosResult {
  readonly seed: number;
  readonly violations: readonly Violation[];
  /**
   * Milliseconds from the end of the faults until the healthy peers agreed on a tracker. Undefined
   * if they did not agree in time.
   */
  readonly recoveredIn: number | undefined;
  readonly events: number;
  /** Duration of the run, in virtual milliseconds. */
  readonly ms: number;
  readonly hash: string;
  readonly seen: ReadonlyMap<string, number>;
}

/** Options of `runChaos`. */
export interface ChaosOptions {
  /** Replaces the election's step function, for example with a mutant. */
  readonly step?: StepFunction | undefined;
  /** Replaces the configuration that is generated from the seed. */
  readonly swarm?: Swarm;
  /**
   * Whether to check the invariants during the run.
   *
   * @default true
   */
  readonly check?: boolean;
}

/** Fault kinds that can leave the surviving majority with too few eligible voters. */
const VOTER_LOSS_KINDS: ReadonlySet<SwarmFaultKind> = new Set([
  "loss",
  "amnesia",
  "add",
  "remove",
  "remove_silent",
]);

/**
 * Returns how long a healthy majority may take to agree, in milliseconds. The limit is generous
 * because election timeouts are random, so no hard bound exists.
 */
function recoveryLimitMs(timeoutMax: number, slowest: number): number {
  return 20 * timeoutMax + 40 * slowest;
}

/**
 * Runs one seed. First injects the seed's faults while checking the invariants. Then permanently
 * heals a majority of the peers, which must agree on a tracker.
 */
export function runChaos(
  seed: number,
  { step, swarm = generateSwarm(seed), check = true }: ChaosOptions = {},
): ChaosResult {
  const { peers, latency, disk, clocks, uris, downDetector, successor, faults, slowest } = swarm;
  const world = new ElectionWorld({
    peers,
    seed,
    latency,
    disk,
    election: { downDetector, successor },
    check,
    clock: (peer) => clocks[peer]!,
    uri: (peer) => uris[peer]!,
    ...(step && { step }),
  });
  world.startAll();
  for (const fault of faults) world.at(fault.at, () => injectFault(world, fault, downDetector));
  world.run(CHAOS_MS);
  world.checkStaleTrackers();
  const whole = recover(world, swarm);
  const limit = recoveryLimitMs(world.voters[0]!.settings.timeoutMax, slowest);
  const agreed = world.violations.length === 0 &&
    world.runUntil(() => whole.length === 0 || world.agreed(whole) !== undefined, limit);
  return {
    seed,
    violations: world.violations,
    recoveredIn: agreed ? world.now - CHAOS_MS : undefined,
    events: world.events,
    ms: world.now,
    hash: world.hash.digest,
    seen: world.seen,
  };
}

/**
 * Heals the `core` peers, and either crashes the other peers or blocks their incoming messages. A
 * tracker outside the core must not prevent the core from electing its own.
 *
 * Returns the voters that must now agree. The list is empty if so many voters were removed or lost
 * their records that no election can succeed.
 */
function recover(world: ElectionWorld, { core, deaf, faults }: Swarm): readonly Voter[] {
  world.heal();
  const { voters } = world;
  // Cancel pending membership changes, which would otherwise change the voter set during recovery.
  for (const voter of voters) if (voter.state.change !== undefined) voter.feed({ kind: "resign" });
  const changed = faults.some(({ kind }) => VOTER_LOSS_KINDS.has(kind));
  const all = voters.map(({ index }) => index);
  const chosen = !changed || canElect(world, core) ? core : all;
  for (const voter of voters) {
    const { index } = voter;
    voter.diskFull = false;
    if (!chosen.includes(index)) {
      if (!deaf) {
        voter.crash(false);
        continue;
      }
      for (const other of voters) world.link(other.index, index, { blocked: true });
    }
    voter.resume();
    world.stallDisk(voter, false);
    voter.feed({ kind: "lag", ms: 0 });
    voter.start();
  }
  if (changed && !canElect(world, chosen)) return [];
  // A peer that lost its disk is a learner, and may follow the tracker late or never.
  const newest = newestConfig(voters);
  return voters.filter(({ id, index, disk }) =>
    chosen.includes(index) && disk.kind === "ok" && newest.voters.includes(id)
  );
}

/**
 * Returns whether `core` contains a majority with intact disks for every voter set that any peer
 * holds.
 */
function canElect({ voters }: ElectionWorld, core: readonly number[]): boolean {
  const whole = new Set(
    voters.filter(({ index, disk }) => core.includes(index) && disk.kind === "ok")
      .map(({ id }) => id),
  );
  return voters.flatMap(configsOf).every((config) =>
    config.voters.filter((id) => whole.has(id)).length >= majority(config.voters.length)
  );
}

/** Returns the voter configurations that a peer holds in memory and on disk. */
function configsOf({ up, state, disk }: Voter): readonly Config[] {
  return [...(up ? [state.config] : []), ...(disk.kind === "ok" ? [disk.record.config] : [])];
}

function newestConfig(voters: readonly Voter[]): Config {
  return voters.flatMap(configsOf).reduce((newest, config) =>
    compareConfig(config.epoch, config.version, newest) > 0 ? config : newest
  );
}

/** The time that a peer needs for each message of a backlog. */
const BACKLOG_MESSAGE_MS = 30;

function injectFault(world: ElectionWorld, fault: SwarmFault, downDetector: boolean): void {
  if (world.now >= CHAOS_MS) return;
  world.checkStaleTrackers();
  const { voters } = world;
  const voter = targetOf(world, fault);
  const { kind, ms, strength, other } = fault;
  const later = (fn: () => void): void => world.at(Math.min(world.now + ms, CHAOS_MS), fn);
  switch (kind) {
    case "crash":
      crash(world, voter, strength < 0.5, downDetector);
      return later(() => voter.start());
    case "stop":
      voter.feed({ kind: "stop" });
      voter.crash(true);
      return later(() => voter.start());
    case "wipe":
    case "loss":
      voter.crashAndReplaceDisk(
        strength < 0.5 ? { kind: "missing" } : { kind: "torn", why: "half a write" },
      );
      return later(() => voter.start());
    case "add":
    case "remove":
      // A membership change takes up to three steps, and each step needs a round of
      // acknowledgements.
      for (const part of [0, 0.1, 0.2]) {
        const at = Math.min(world.now + part * ms, CHAOS_MS);
        world.at(at, () => world.changeVoter(voter, kind === "add"));
      }
      return;
    case "remove_silent":
      // Remove unresponsive voters one at a time, as an operator would.
      for (const part of [0, 0.05, 0.1, 0.15, 0.2]) {
        const at = Math.min(world.now + part * ms, CHAOS_MS);
        world.at(at, () => removeSilent(world));
      }
      return;
    case "amnesia":
      return world.afterNextVote((voted) => {
        if (world.now >= CHAOS_MS) return;
        voted.crashAndReplaceDisk({ kind: "missing" });
        world.at(Math.min(world.now + ms / 20, CHAOS_MS), () => voted.start());
      });
    case "full_disk":
      voter.diskFull = true;
      return later(() => voter.diskFull = false);
    case "pause":
      if (strength < 0.5) voter.pause();
      else voter.sleep();
      // Half of the pauses are a backlog, during which a tracker repeats its heartbeat.
      for (let at = 0; strength < 0.25 && at < ms; at += BACKLOG_MESSAGE_MS) {
        world.at(world.now + at, () => voter.work());
      }
      return later(() => voter.resume());
    case "split": {
      const side = (peer: number): boolean => (Math.floor(strength * 1024) >>> peer & 1) === 1;
      return cut(world, (from, to) => side(from) !== side(to), later);
    }
    case "isolate":
      return cut(world, (from, to) => from === voter.index || to === voter.index, later);
    case "apart": {
      const pair = [voter.index, other];
      return cut(world, (from, to) => pair.includes(from) && pair.includes(to), later);
    }
    case "hold":
      world.link(voter.index, other, { held: true });
      return later(() => world.link(voter.index, other, { held: false }));
    case "siege":
      return besiege(world, { rival: voter, turn: 180 + 120 * strength, until: CHAOS_MS });
    case "one_way":
      return cut(
        world,
        (from, to) => from === voter.index && (to === other || strength < 0.3),
        later,
      );
    case "flaky": {
      const worse = { loss: strength * 0.4, duplication: strength * 0.4, reordering: strength };
      for (const { index } of voters) world.link(voter.index, index, worse);
      const better = { loss: 0, duplication: 0, reordering: 0 };
      return later(() => voters.forEach(({ index }) => world.link(voter.index, index, better)));
    }
    case "stall_disk":
      world.stallDisk(voter, true);
      return later(() => world.stallDisk(voter, false));
    case "fail_disk":
      return voter.failWrite();
    case "lag":
      voter.feed({ kind: "lag", ms: strength * 300 });
      return later(() => voter.feed({ kind: "lag", ms: 0 }));
    case "campaign":
      return voter.feed({ kind: "campaign" });
    case "together":
      return voters.forEach((peer) => peer.feed({ kind: "campaign" }));
    case "resign":
      return voters.forEach((peer) => peer.feed({ kind: "resign" }));
    case "registry_away":
      world.setRegistryUnreachable(voter.index, true);
      return later(() => world.setRegistryUnreachable(voter.index, false));
  }
}

/** Makes every tracker remove the voter whose last acknowledgement is the oldest. */
function removeSilent(world: ElectionWorld): void {
  for (const { up, state } of world.voters) {
    if (!up || state.role !== "tracker") continue;
    const { config, acks, settings } = state;
    const others = config.voters.filter((id) => id !== settings.peerId);
    const lastAckAt = (id: PeerId): number => acks[config.voters.indexOf(id)]!;
    const [silent] = others.toSorted((a, b) => lastAckAt(a) - lastAckAt(b));
    if (silent !== undefined) world.changeVoter(world.voterOf(silent), false);
  }
}

function targetOf({ voters }: ElectionWorld, { who, other }: SwarmFault): Voter {
  if (typeof who === "number") return voters[who]!;
  return voters.find(({ up, state }) => up && state.role === who) ?? voters[other]!;
}

/**
 * Crashes `voter` and, if `notifyPeers` is set, then sends `peer_down` to all peers. A failure
 * detector reports a crash only after the peer has stopped serving.
 */
function crash(world: ElectionWorld, voter: Voter, reached: boolean, notifyPeers: boolean): void {
  voter.crash(reached);
  if (!notifyPeers) return;
  for (const other of world.voters) other.feed({ kind: "peer_down", peer: voter.id });
}

function cut(
  world: ElectionWorld,
  blocks: (from: number, to: number) => boolean,
  later: (fn: () => void) => void,
): void {
  const links: [from: number, to: number][] = [];
  for (let from = 0; from < world.voters.length; from++) {
    for (let to = 0; to < world.voters.length; to++) {
      if (from !== to && blocks(from, to)) links.push([from, to]);
    }
  }
  const block = (blocked: boolean): void => {
    for (const [from, to] of links) world.link(from, to, { blocked });
  };
  block(true);
  later(() => block(false));
}

/** Parameters of `besiege`. */
interface SiegePlan {
  /** The peer that is cut off from the tracker and therefore keeps starting elections. */
  readonly rival: Voter;
  /**
   * How long each other voter is cut off from the tracker, in milliseconds. Longer than the voter's
   * promise not to vote for a rival.
   */
  readonly turn: number;
  /** Time at which the siege ends, in milliseconds. */
  readonly until: number;
}

/**
 * Fraction of a voter's turn after which its promise to the tracker has expired and the rival's
 * vote requests are delivered.
 */
const PROMISE_EXPIRED_FRACTION = 0.8;

/**
 * Pause between two turns, so that one voter acknowledges the tracker again before the next voter
 * is cut off.
 */
const SIEGE_TURN_GAP_MS = 80;
/**
 * How long the rival campaigns without replies before the first turn. Its backoff grows meanwhile,
 * so that one election round spans several turns.
 */
const SIEGE_LEAD_IN_MS = 900;

/**
 * Cuts off one voter at a time from the tracker and lets a rival request that voter's vote, while
 * the tracker keeps its quorum. The rival thus collects votes that were cast far apart in time, and
 * the earliest votes may be stale when the last one arrives.
 */
function besiege(world: ElectionWorld, { rival, turn, until }: SiegePlan): void {
  const { voters } = world;
  const tracker = voters.find(({ up, state }) => up && state.role === "tracker");
  if (tracker === undefined || tracker === rival) return;
  const cut = (voter: Voter, blocked: boolean): void => {
    world.link(tracker.index, voter.index, { blocked });
    world.link(voter.index, tracker.index, { blocked });
  };
  const hold = (voter: Voter, held: boolean): void =>
    world.link(rival.index, voter.index, { held });
  const won = (): boolean => rival.state.role === "tracker";
  const others = voters.filter((voter) => voter !== tracker && voter !== rival);
  cut(rival, true);
  others.forEach((voter) => hold(voter, true));
  for (
    let at = world.now + SIEGE_LEAD_IN_MS, i = 0;
    at + turn < until;
    at += turn + SIEGE_TURN_GAP_MS, i++
  ) {
    const voter = others[i % others.length]!;
    world.at(at, () => cut(voter, true));
    world.at(at + PROMISE_EXPIRED_FRACTION * turn, () => hold(voter, false));
    world.at(at + turn, () => {
      cut(voter, false);
      if (won()) others.forEach((other) => hold(other, false));
      else hold(voter, true);
    });
  }
}

/** Describes why a seed failed. */
export interface SeedFailure {
  readonly seed: number;
  /**
   * ID of the violated rule: a safety invariant from `I1` to `I10` (see src/lab/election/invariants/), or
   * `L1` if the peers did not agree on a tracker in time.
   */
  readonly invariant: string;
  readonly message: string;
}

/** Aggregated results of many seeds. */
export interface CampaignReport {
  readonly seeds: number;
  readonly events: number;
  /** Total duration of all runs, in virtual milliseconds. */
  readonly ms: number;
  /** The first failures, at most `MAX_KEPT_FAILURES`. */
  readonly failures: readonly SeedFailure[];
  /** The longest recovery time of any seed, in milliseconds. */
  readonly slowest: number;
  /** Number of trace events, by kind. */
  readonly seen: ReadonlyMap<string, number>;
}

/** Maximum number of failures in a campaign report. */
const MAX_KEPT_FAILURES = 20;

/** Runs many seeds and aggregates their results. */
export class Campaign {
  readonly #step: StepFunction | undefined;
  readonly #failures: SeedFailure[] = [];
  readonly #seen = new Map<string, number>();
  #seeds = 0;
  #events = 0;
  #ms = 0;
  #slowest = 0;

  /** @param step replaces the election's step function, for example with a mutant */
  constructor(step?: StepFunction) {
    this.#step = step;
  }

  get report(): CampaignReport {
    return {
      seeds: this.#seeds,
      events: this.#events,
      ms: this.#ms,
      failures: this.#failures,
      slowest: this.#slowest,
      seen: this.#seen,
    };
  }

  /** Runs one seed, adds its result to the report, and returns its failure, if any. */
  run(seed: number): SeedFailure | undefined {
    const result = runChaos(seed, { step: this.#step });
    const failure = failureOf(result);
    const { events, ms, recoveredIn = 0, seen } = result;
    const failures = failure === undefined ? [] : [failure];
    this.add({ seeds: 1, events, ms, failures, slowest: recoveredIn, seen });
    return failure;
  }

  /** Merges another report, such as that of a worker thread, into this campaign. */
  add({ seeds, events, ms, failures, slowest, seen }: CampaignReport): void {
    this.#seeds += seeds;
    this.#events += events;
    this.#ms += ms;
    this.#failures.push(...failures.slice(0, MAX_KEPT_FAILURES - this.#failures.length));
    this.#slowest = Math.max(this.#slowest, slowest);
    for (const [kind, count] of seen) this.#seen.set(kind, (this.#seen.get(kind) ?? 0) + count);
  }
}

function failureOf({ seed, violations, recoveredIn }: ChaosResult): SeedFailure | undefined {
  const [violation] = violations;
  if (violation !== undefined) {
    return { seed, invariant: violation.invariant, message: violation.message };
  }
  if (recoveredIn !== undefined) return undefined;
  return { seed, invariant: "L1", message: "a healthy majority did not agree on a tracker" };
}
