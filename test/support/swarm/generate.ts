// Turns a seed into the description of a swarm, for the test of random crowds and the benchmark.

import { MIB } from "../crowd.ts";

const KIB = 2 ** 10;

/** Each trait is drawn independently. A repeated value is more likely. */
const TRAITS = {
  content: ["file", "file", "medium", "small"],
  links: ["equal", "classes", "classes", "uploadsOnly"],
  owner: ["normal", "normal", "normal", "fast", "fast", "unlimited"],
  arrivals: ["together", "poisson"],
  leaving: ["stay", "stay", "leave"],
  riders: ["none", "none", "some"],
  owners: ["one", "one", "several"],
  wants: ["same", "same", "same", "different"],
  latencyMs: [0, 5, 40],
  uploads: ["any", "any", "any", 4],
} as const;

export type Traits = { readonly [Name in keyof typeof TRAITS]: typeof TRAITS[Name][number] } & {
  readonly peers: number;
  /** The size of the most popular set of files. */
  readonly mib: number;
};

/** Whether the peers' rates are limits, which they know, physical lines, or either at random. */
export type Constraint = "limits" | "lines" | "mixed";

export interface SwarmPeer {
  readonly id: string;
  /** In bytes per second. */
  readonly up: number;
  /** In bytes per second. */
  readonly down: number;
  /** Whether the rates are those of a physical line instead of limits. */
  readonly hasLine: boolean;
  /** The index of the set that the peer downloads. Absent for an owner. */
  readonly wants?: number;
  readonly arrivesMs: number;
  /** How the peer leaves after its download. Absent if it stays. */
  readonly leaves?: "stop" | "crash";
}

/** Peer 1 is an owner. Every owner has all sets, and the other peers are in order of arrival. */
export interface Swarm {
  readonly seed: number;
  readonly traits: Traits;
  readonly peers: readonly SwarmPeer[];
  /** The file sizes of each set of files, in bytes. */
  readonly sets: readonly (readonly number[])[];
}

/** The Gnutella classes of Bharambe, Herley and Padmanabhan (2006). Rates are in kbit/s. */
const CLASSES = [
  { share: 0.2, down: 784, up: 128 },
  { share: 0.4, down: 1_500, up: 384 },
  { share: 0.25, down: 3_000, up: 1_000 },
  { share: 0.15, down: 10_000, up: 5_000 },
];
/** Multiplies the rates of the classes, because each simulated second costs CPU time. */
const SPEEDUP = 4;
/** A limit must be positive, so a free rider sends its first chunk, and then almost nothing. */
const FREE_RIDER_RATE = KIB;
const OWNER_RATES = { normal: MIB, fast: 4 * MIB, unlimited: Infinity };

/** The swarm of a seed has the same peers and files under every constraint. */
export function generateSwarm(seed: number, constraint: Constraint): Swarm {
  const random = createRandom(seed);
  const traits = drawTraits(random);
  const ownerCount = traits.owners === "one" ? 1 : traits.peers < 8 ? 2 : 3;
  const meanGapMs = traits.mib * 1_000 * (0.1 + 0.4 * random());
  const coin = createRandom(-seed);
  let now = 0;
  const peers = Array.from({ length: traits.peers }, (_, i): SwarmPeer => {
    const hasLine = constraint === "mixed" ? coin() < 0.5 : constraint === "lines";
    const peer = { id: `peer-${i + 1}`, hasLine, arrivesMs: 0, ...drawLink(traits, random()) };
    const [rides, gap, want, how] = [random(), random(), random(), random()];
    if (i === 0) return { ...peer, up: OWNER_RATES[traits.owner], down: Infinity };
    if (i < ownerCount) return peer;
    if (traits.arrivals === "poisson" && i > ownerCount) now -= meanGapMs * Math.log(1 - gap);
    return {
      ...peer,
      ...(traits.riders === "some" && rides < 0.3 && { up: FREE_RIDER_RATE, hasLine: false }),
      // One set is more popular than the others.
      wants: traits.wants === "same" || want < 0.55 ? 0 : want < 0.82 ? 1 : 2,
      arrivesMs: Math.round(now),
      ...(traits.leaving === "leave" && { leaves: how < 0.5 ? "stop" : "crash" }),
    };
  });
  const sets = Array.from(
    { length: traits.wants === "same" ? 1 : 3 },
    (_, i) => drawSizes(traits, Math.round(traits.mib * MIB / (i + 1)), random),
  );
  return { seed, traits, peers, sets };
}

function drawTraits(random: () => number): Traits {
  const pick = <T>(values: readonly T[]): T => values[Math.floor(random() * values.length)]!;
  const drawn = Object.entries(TRAITS).map(([name, values]) => [name, pick<unknown>(values)]);
  const peers = pick([5, 5, 6, 6, 7, 7, 8, 8, 10, 10, 14, 20]);
  const mib = pick([4, 4, 6]);
  return { ...Object.fromEntries(drawn), peers, mib: peers > 10 ? 3 : mib };
}

/** @param chance a random number from 0 to 1 */
function drawLink({ links }: Traits, chance: number): Pick<SwarmPeer, "up" | "down"> {
  if (links === "equal") return { up: MIB, down: Infinity };
  const { up, down } = CLASSES.find(({ share }) => (chance -= share) < 0) ?? CLASSES.at(-1)!;
  const toRate = (kilobits: number): number => kilobits * 125 * SPEEDUP;
  return { up: toRate(up), down: links === "classes" ? toRate(down) : Infinity };
}

function drawSizes({ content }: Traits, bytes: number, random: () => number): number[] {
  if (content === "file") return [bytes];
  const [min, max] = content === "medium" ? [300 * KIB, 1_500 * KIB] : [8 * KIB, 128 * KIB];
  const sizes: number[] = [];
  for (let left = bytes; left > 0; left -= sizes.at(-1)!) {
    sizes.push(Math.round(min + random() * (max - min)));
  }
  return sizes;
}

/** Mulberry32. It is independent of troupe's streams, so that all releases run the same swarms. */
function createRandom(seed: number): () => number {
  let state = Math.imul(seed, 0x9e3779b1) >>> 0;
  return () => {
    state = state + 0x6d2b79f5 >>> 0;
    let mixed = Math.imul(state ^ state >>> 15, state | 1);
    mixed ^= mixed + Math.imul(mixed ^ mixed >>> 7, mixed | 61);
    return ((mixed ^ mixed >>> 14) >>> 0) / 2 ** 32;
  };
}
