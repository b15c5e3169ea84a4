// The fuzzer's fault generators: single random faults, and scripted fault sequences called drills.

import type { Random } from "../../actors/mod.ts";
import type { PlannedCheck, PlannedFault, Who } from "../core/schedule/schedule.ts";

export interface FaultGeneratorContext {
  readonly random: Random;
  /** IDs of all peers. */
  readonly peers: readonly string[];
  /**
   * IDs of the peers that faults may deprive of their disks. These peers are always a minority, so
   * the other peers can still elect a tracker.
   */
  readonly minority: readonly string[];
  /** Maximum election timeout, in milliseconds. */
  readonly timeoutMax: number;
}

/** A generated fault that has no ID or trigger yet. */
type GeneratedFault = Omit<PlannedFault, "id" | "when">;

/** A kind of fault. Each fuzz run uses a random subset of the kinds. */
export interface FaultGenerator {
  readonly name: string;
  readonly draw: (context: FaultGeneratorContext) => GeneratedFault;
}

/**
 * Minimum length of a simulated machine sleep, which is a pause that also stops the peer's clock.
 * Shorter pauses are never turned into sleeps: real machines do not sleep so briefly, and a peer
 * could not distinguish such a sleep from clock imprecision.
 */
const MIN_SLEEP_MS = 20;

/** `tracker` is listed twice to make it more likely, because most bugs involve the tracker. */
const WEIGHTED_TARGETS: readonly Who[] = [
  "tracker",
  "tracker",
  "candidate",
  "follower",
  "one",
  "one",
  "one",
];

function pick<T>(random: Random, items: readonly T[]): T {
  return items[random.below(items.length)]!;
}

const pickTarget = ({ random }: FaultGeneratorContext): Who => pick(random, WEIGHTED_TARGETS);

/** Returns whole milliseconds. Most durations are short, but some exceed `timeoutMax`. */
function randomDurationMs({ random, timeoutMax }: FaultGeneratorContext): number {
  const most = random.next() < 0.5 ? timeoutMax / 2 : 4 * timeoutMax;
  return 1 + Math.floor(random.next() * most);
}

/** Returns a random fraction between 0 and the given maximum, rounded up to a multiple of 0.01. */
function randomFraction(random: Random, max: number): number {
  return Math.ceil(random.next() * max * 100) / 100;
}

const SHAPES = ["halves", "isolate", "bridge", "ring", "chain", "one-way"] as const;

/** Fault kinds that affect only the election, and so can be used with `electionsOnly`. */
export const ELECTION_KINDS: readonly FaultGenerator[] = [
  {
    name: "crash",
    draw: (context) => ({
      verb: "crash",
      who: pickTarget(context),
      for: randomDurationMs(context),
      with: { how: pick(context.random, ["terminate", "throw", "exit"]) },
    }),
  },
  { name: "restart", draw: (context) => ({ verb: "restart", who: pickTarget(context) }) },
  {
    name: "wipe",
    draw: ({ random, minority }) => ({ verb: "wipe", who: [pick(random, minority)] }),
  },
  {
    name: "pause",
    draw: (context) => {
      const pause = {
        verb: "pause",
        who: pickTarget(context),
        for: randomDurationMs(context),
      } as const;
      const sleeps = pause.for > MIN_SLEEP_MS && context.random.stream("asleep").next() < 0.5;
      return sleeps ? { ...pause, with: { asleep: true } } : pause;
    },
  },
  {
    name: "partition",
    draw: (context) => ({
      verb: "partition",
      who: pickTarget(context),
      for: randomDurationMs(context),
      with: { shape: pick(context.random, SHAPES) },
    }),
  },
  {
    name: "flaky",
    draw: (context) => ({
      verb: "link",
      who: "all",
      for: randomDurationMs(context),
      with: {
        loss: randomFraction(context.random, 0.4),
        duplication: randomFraction(context.random, 0.4),
        reordering: randomFraction(context.random, 1),
      },
    }),
  },
  {
    name: "delay",
    draw: (context) => ({
      verb: "link",
      who: pickTarget(context),
      for: randomDurationMs(context),
      with: {
        delay: 1 + context.random.below(context.timeoutMax),
        jitter: context.random.below(context.timeoutMax),
        both: context.random.next() < 0.5,
      },
    }),
  },
  {
    name: "stalled disk",
    draw: (context) => ({
      verb: "disk",
      who: pickTarget(context),
      for: randomDurationMs(context),
      with: { stalled: true },
    }),
  },
  { name: "resign", draw: () => ({ verb: "resign", who: "tracker" }) },
  {
    name: "campaign",
    draw: (context) => ({
      verb: "campaign",
      who: pick(context.random, ["one", "minority", "all"]),
    }),
  },
];

/** Fault kinds that need fully simulated peers, with actors. */
export const PEER_KINDS: readonly FaultGenerator[] = [
  {
    name: "hang",
    draw: (context) => ({
      verb: "crash",
      who: pickTarget(context),
      for: randomDurationMs(context),
      with: { how: "hang" },
    }),
  },
  {
    name: "tear",
    draw: ({ random, minority }) => ({ verb: "tear", who: [pick(random, minority)] }),
  },
  {
    name: "slow",
    draw: (context) => ({
      verb: "slow",
      who: pickTarget(context),
      for: randomDurationMs(context),
      // A few peers are so slow that the tracker must pace their heartbeats.
      with: {
        ms: 1 + context.random.below(context.random.next() < 0.75 ? 20 : context.timeoutMax),
      },
    }),
  },
  {
    name: "slow disk",
    draw: (context) => ({
      verb: "disk",
      who: pickTarget(context),
      for: randomDurationMs(context),
      with: { slow: 1 + context.random.below(context.timeoutMax) },
    }),
  },
  {
    name: "bad disk",
    draw: (context) => ({
      verb: "disk",
      who: pickTarget(context),
      for: randomDurationMs(context),
      with: { [pick(context.random, ["failing", "full"])]: true },
    }),
  },
  {
    name: "clock",
    draw: (context) => ({
      verb: "clock",
      who: pickTarget(context),
      for: randomDurationMs(context),
      with: pick(context.random, [
        { rate: 1.02 },
        { rate: 0.98 },
        { skew: 60_000 },
        { jump: 1 + context.random.below(context.timeoutMax) },
      ]),
    }),
  },
  { name: "registry", draw: () => ({ verb: "registry" }) },
  {
    name: "timers",
    draw: ({ random }) => ({
      verb: "timers",
      who: "all",
      with: { how: pick(random, ["align", "align", "spread"]) },
    }),
  },
];

/**
 * Fault kinds that add or remove a voter. They target only a fixed minority of the peers, so that
 * the other peers can still elect a tracker.
 */
export const VOTER_KINDS: readonly FaultGenerator[] = [
  {
    name: "remove voter",
    draw: ({ random, minority }) => ({ verb: "removeVoter", who: [pick(random, minority)] }),
  },
  {
    name: "add voter",
    draw: ({ random, minority }) => ({ verb: "addVoter", who: [pick(random, minority)] }),
  },
];

/**
 * A scripted sequence of faults whose combination and timing random generation would rarely
 * produce.
 */
interface Drill {
  readonly name: string;
  faults(context: DrillContext): readonly PlannedFault[];
  /** Returns checks that run in addition to the standard checks. */
  checks?(context: DrillContext): readonly PlannedCheck[];
}

export interface DrillContext {
  readonly random: Random;
  readonly peers: readonly string[];
  /** Minimum election timeout, in milliseconds. */
  readonly timeoutMin: number;
  /** Time after which no fault may start, in milliseconds. */
  readonly until: number;
}

/**
 * Time by which the first tracker has been elected, as a multiple of the minimum election timeout.
 */
const FIRST_ELECTION_TIMEOUTS = 2;
/**
 * The longest time that a majority may be without a tracker, as a multiple of the minimum election
 * timeout. Generous enough that unlucky timeouts do not exceed it.
 */
const MAX_UNAVAILABLE_TIMEOUTS = 10;

/** A fuzz run that uses a drill gets no random faults. */
export const DRILLS: readonly Drill[] = [
  {
    // The tracker can send but not receive. Its followers still get heartbeats, so the tracker must
    // step down by itself.
    name: "deaf tracker",
    faults: ({ timeoutMin, until }) => [{
      id: "deaf",
      when: { at: FIRST_ELECTION_TIMEOUTS * timeoutMin },
      verb: "partition",
      for: until - FIRST_ELECTION_TIMEOUTS * timeoutMin,
      with: { groups: [["tracker"], ["rest"]], oneWay: true },
    }],
    checks: ({ timeoutMin }) => [
      {
        check: "stat",
        stat: "unavailable.max",
        op: "<",
        limit: MAX_UNAVAILABLE_TIMEOUTS * timeoutMin,
      },
    ],
  },
  {
    // The network is split in two, and a single peer (the bridge) can reach both sides. That peer
    // restarts repeatedly. After a restart, it must not help one side elect a tracker while the
    // other side's tracker still relies on its support.
    name: "forgetful bridge",
    faults: ({ random, peers, timeoutMin, until }) => {
      const bridge = [peers[random.below(peers.length)]!];
      const first = FIRST_ELECTION_TIMEOUTS * timeoutMin;
      const faults: PlannedFault[] = [{
        id: "bridge",
        when: { at: first },
        verb: "partition",
        who: bridge,
        for: until - first,
        with: { shape: "bridge" },
      }];
      for (let at = first + timeoutMin; at < until; at += timeoutMin * (0.2 + random.next())) {
        const id = `f${faults.length}`;
        faults.push({ id, when: { at: Math.floor(at) }, verb: "restart", who: bridge });
      }
      return faults;
    },
  },
  {
    // The tracker is slow, and can receive but not send. It repeats its heartbeat while it reads the
    // requests for pre-votes. Its lease must end before the other peers elect a tracker.
    name: "busy tracker",
    faults: ({ random, timeoutMin, until }) => {
      const at = FIRST_ELECTION_TIMEOUTS * timeoutMin + random.below(timeoutMin);
      const span = { when: { at }, for: until - at };
      const ms = Math.ceil(timeoutMin * (0.7 + 0.6 * random.next()));
      return [
        { id: "slow", ...span, verb: "slow", who: "tracker", with: { ms } },
        {
          id: "mute",
          ...span,
          verb: "partition",
          with: { groups: [["rest"], ["tracker"]], oneWay: true },
        },
        // An overlap with the new tracker's lease shows only once that lease has ended.
        { id: "resign", when: { at: until - timeoutMin }, verb: "resign", who: "tracker" },
      ];
    },
  },
];
