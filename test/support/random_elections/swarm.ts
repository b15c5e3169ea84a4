// Generates the cluster size, latencies, clocks and faults of an election-only run from a seed
// (swarm testing).

import { Draws } from "../../../src/simulation/draws.ts";
import { exponential, type Latency, uniform } from "../../../src/simulation/network/latency.ts";
import type { ClockFault } from "./voter.ts";

/**
 * A generated fault. The targets `tracker` and `candidate` are resolved to a peer when the fault is
 * injected.
 */
export interface SwarmFault {
  /** Injection time, in milliseconds since the start of the run. */
  readonly at: number;
  readonly kind: SwarmFaultKind;
  /** The target: a zero-based peer index, or a role. */
  readonly who: number | "tracker" | "candidate";
  readonly other: number;
  /** Duration of the fault, in milliseconds. */
  readonly ms: number;
  /** Intensity from 0 to 1. The meaning depends on the kind of fault. */
  readonly strength: number;
}

/** The basic kinds of faults, from which each seed enables a random subset. */
export const FAULT_KINDS = [
  "crash",
  "stop",
  "pause",
  "split",
  "isolate",
  "one_way",
  "apart",
  "flaky",
  "stall_disk",
  "fail_disk",
  "lag",
  "campaign",
  "together",
  "resign",
  "wipe",
  "registry_away",
] as const;

/**
 * Additional fault kinds for seeds that change the voter set. `loss` erases the record of any peer.
 * `amnesia` erases the record of the next peer that votes for another peer, when the loss matters
 * most.
 */
const CHANGE_KINDS = [
  "add",
  "remove",
  "remove_silent",
  "loss",
  "amnesia",
  "apart",
  "hold",
  "full_disk",
] as const;

/** The fault kinds that are specific to a siege run. See `besiege` in chaos.ts. */
const SIEGE_KINDS = ["siege", "remove_silent", "resign"] as const;

/** Any kind of fault that the generator can produce. */
export type SwarmFaultKind =
  | (typeof FAULT_KINDS)[number]
  | (typeof CHANGE_KINDS)[number]
  | (typeof SIEGE_KINDS)[number];

/** The complete configuration of one run, generated from a seed. */
export interface Swarm {
  readonly seed: number;
  readonly peers: number;
  readonly latency: Latency;
  /** The longest message delay in milliseconds, ignoring rare outliers. */
  readonly slowest: number;
  readonly disk: Latency;
  readonly clocks: readonly ClockFault[];
  readonly uris: readonly string[];
  readonly downDetector: boolean;
  readonly successor: boolean;
  readonly faults: readonly SwarmFault[];
  /**
   * Indices of the peers that are healed after the faults. They form a majority unless the voter
   * set changed.
   */
  readonly core: readonly number[];
  /**
   * If true, peers outside `core` keep running but never receive messages again. If false, they
   * stay crashed.
   */
  readonly deaf: boolean;
}

/** Length of the phase in which faults are injected. */
export const CHAOS_MS = 2_500;
/**
 * Fault kinds that take a peer down. These faults are kept short, so that the peer's earlier
 * promises still matter after its restart. Link faults last longer, because they take effect only
 * after a timeout.
 */
const RESTART_KINDS: ReadonlySet<SwarmFaultKind> = new Set([
  "crash",
  "stop",
  "wipe",
  "loss",
  "amnesia",
]);
const MAX_CLOCK_DRIFT = 0.02;
const TARGETS = ["tracker", "candidate"] as const;

/**
 * Generates the configuration for a seed. Each seed enables only a few kinds of faults, which finds
 * more bugs than enabling all kinds. Each random value depends only on the seed and the value's
 * purpose, so removing one fault does not change the others.
 *
 * @param size number of peers. Default: a random number from 3 to 7.
 */
export function generateSwarm(seed: number, size?: number): Swarm {
  const draws = new Draws(`${seed}/swarm`);
  const u = (purpose: number, n: number = 0): number => draws.at(n, purpose);
  const peers = size ?? 3 + Math.floor(u(0) * u(0, 1) * 5);
  const slow = u(1) < 0.3;
  const kinds = FAULT_KINDS.filter((_, i) => u(2, i) < 0.35);
  const chosen = kinds.length > 0 ? kinds : [FAULT_KINDS[seed % FAULT_KINDS.length]!];
  const faults = generateSafeFaults(new Draws(`${seed}/faults`), chosen, peers, 20 + u(10) * 380);
  const changes = new Draws(`${seed}/changes`);
  const latencies = [uniform(0.1, slow ? 60 : 4), exponential(slow ? 15 : 1, 0.1)] as const;
  return {
    seed,
    peers,
    latency: latencies[u(3) < 0.7 ? 0 : 1],
    slowest: slow ? 60 : 4,
    disk: u(4) < 0.3 ? uniform(1, 40) : uniform(0.1, 2),
    clocks: Array.from({ length: peers }, (_, i) => ({
      rate: 1 - MAX_CLOCK_DRIFT + 2 * MAX_CLOCK_DRIFT * u(5, i),
      offset: Math.floor(u(6, i) * 1e6),
    })),
    // URIs may sort in a different order than peer IDs, and two peers may have the same URI.
    uris: Array.from(
      { length: peers },
      (_, i) => `peer://${Math.floor(u(7, i) * 3)}/${u(8, i) < 0.3 ? "" : i}`,
    ),
    downDetector: u(9) < 0.3,
    successor: u(12) < 0.7,
    faults: u(14) < 0.2
      ? generateSiege(changes, peers)
      : u(14) < 0.5
      ? [...faults, ...drawFaults(changes, CHANGE_KINDS, peers, 20 + u(15) * 280)]
      : faults,
    core: pickCore(u, peers),
    deaf: u(13) < 0.5,
  };
}

/**
 * Generates random faults, restricting wipes to the first peers so that a majority keeps its disks.
 */
function generateSafeFaults(
  draws: Draws,
  kinds: readonly SwarmFaultKind[],
  peers: number,
  gap: number,
): SwarmFault[] {
  let wipes = 0;
  return drawFaults(draws, kinds, peers, gap).flatMap((fault) => {
    if (fault.kind !== "wipe") return [fault];
    return wipes < Math.floor((peers - 1) / 2) ? [{ ...fault, who: wipes++ }] : [];
  });
}

/**
 * Generates a siege (see `besiege` in chaos.ts) plus only the faults that make stale votes
 * dangerous: lost votes, voter removals and resignations.
 */
function generateSiege(draws: Draws, peers: number): SwarmFault[] {
  const fault = (at: number, kind: SwarmFaultKind, n: number): SwarmFault => ({
    at,
    kind,
    who: Math.floor(draws.at(n, 0) * peers),
    other: 0,
    ms: draws.at(n, 1) * 1_200,
    strength: draws.at(n, 2),
  });
  const faults = [fault(300, "siege", 0)];
  const [changes, resigns] = [draws.at(0, 3) < 0.7, draws.at(0, 4) < 0.3];
  for (let at = 1_200, n = 1; at < CHAOS_MS; at += 60, n++) {
    faults.push(fault(at, "amnesia", n));
    if (changes && draws.at(n, 3) < 0.15) faults.push(fault(at, "remove_silent", n));
    if (resigns && draws.at(n, 4) < 0.05) faults.push(fault(at, "resign", n));
  }
  return faults;
}

function drawFaults(
  draws: Draws,
  kinds: readonly SwarmFaultKind[],
  peers: number,
  gap: number,
): SwarmFault[] {
  const faults: SwarmFault[] = [];
  let at = draws.at(0, 0) * 200;
  for (let n = 0; at < CHAOS_MS; n++) {
    const u = (purpose: number): number => draws.at(n, purpose);
    const kind = kinds[Math.floor(u(1) * kinds.length)]!;
    faults.push({
      at,
      kind,
      who: TARGETS[Math.floor(u(2) * 6)] ?? Math.floor(u(3) * peers),
      other: Math.floor(u(4) * peers),
      ms: u(5) * (RESTART_KINDS.has(kind) ? u(6) * 500 : 1_200),
      strength: u(7),
    });
    at += 2 * gap * u(8);
  }
  return faults;
}

/**
 * Picks the peers to heal after the faults: either all peers, or the majority that wipes never
 * target.
 */
function pickCore(u: (purpose: number, n?: number) => number, peers: number): number[] {
  const most = Math.floor((peers - 1) / 2);
  const all = u(11) < 0.5;
  return Array.from({ length: peers }, (_, i) => i).filter((peer) => all || peer >= most);
}
