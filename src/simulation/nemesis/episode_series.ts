// The series of dense faults that begin when a message arrives, and leave its sender or its
// receiver with outdated knowledge.

import type { Random } from "../../actors/mod.ts";
import { logUniform, pick } from "./choices.ts";
import { drawJitter, MAX_DELAY_MS, type Range } from "./network_series.ts";
import { RECEIPT } from "./profile.ts";
import { EVERY_ACTOR, type FaultAction, type RandomFaultKind } from "./schedule.ts";
import {
  countDensestSeries,
  drawDiskLoss,
  type FaultSeries,
  findActorOn,
  isAllowed,
  listKinds,
  NONE,
  type SeriesSetting,
  toCrashes,
} from "./series_setting.ts";

/** The range of the chance that a kind of message, such as `tell vote`, leads to a fault. */
const PERCENT = [4, 64] as const;
/** The range of a pursuit's durations, as a multiple of a timer. The others must notice the absence. */
const PURSUIT_TIMERS = [2.5, 4.5] as const;
/** The fraction of pursuits that hold the actor's messages. They keep the others in doubt. */
const HOLD_SHARE = 0.7;
/** The longest time between two episodes, as a fraction of an episode's length. */
const MAX_GAP = 0.5;
/** The fraction of the series of episodes in which actors crash as each episode begins. */
const CRASH_SHARE = 0.4;

interface Episode {
  /** The kinds of fault without which the episode is pointless. */
  readonly needs: readonly RandomFaultKind[];
  readonly weight: number;
  /** The range of its length, as a multiple of a timer. */
  readonly timers: Range;
  /** @param late a delay that is shorter than the length `ms` */
  draw(sender: string, receiver: string, ms: number, late: number): FaultAction[];
}

const EPISODES: readonly Episode[] = [
  // The sender hears nothing, repeats its request, and then gets the replies to the old one.
  {
    needs: ["delay"],
    weight: 1,
    timers: [1.1, 2.5],
    draw: (sender, _receiver, ms) => [{ do: "delay", who: EVERY_ACTOR, peer: sender, for: ms }],
  },
  // The two have to decide about each other without hearing from each other.
  {
    needs: ["partition"],
    weight: 2,
    timers: [2, 6],
    draw: (sender, receiver, ms) => [{ do: "partition", who: sender, peer: receiver, for: ms }],
  },
  // The message is the last that the others hear of its sender.
  {
    needs: ["partition"],
    weight: 2,
    timers: [3, 8],
    draw: (sender, _receiver, ms) => [{ do: "partition", who: sender, for: ms }],
  },
  // The sender gets a late reply, while the receiver hears no more from it.
  {
    needs: ["delay", "loss"],
    weight: 3,
    timers: [8, 16],
    draw: (sender, receiver, ms, late) => [
      { do: "delay", who: receiver, peer: sender, by: late, for: ms },
      { do: "loss", who: sender, peer: receiver, for: ms },
    ],
  },
];

/** Returns a series that repeats one kind of episode. The actors recover between two episodes. */
export function drawEpisodes(random: Random, setting: SeriesSetting): FaultSeries | undefined {
  const { profile, targets, hasMessages } = setting;
  const possible = EPISODES.filter(({ needs }) => needs.every((kind) => targets.has(kind)));
  if (possible.length === 0 || !hasMessages) return undefined;
  const episode = pick(random, possible.flatMap((one) => Array<Episode>(one.weight).fill(one)));
  const isDue = drawTrigger(random, setting);
  const crashable = random.next() < CRASH_SHARE ? targets.get("crash") ?? [] : [];
  // The actors that receive the same kind of message have the same role, such as replicas.
  const strikesRole = random.next() < 0.5;
  const disk = drawDiskLoss(random);
  const receiversByAction = new Map<string, Set<string | undefined>>();
  let next = 0;
  return ({ action, thread, sender: from }, now) => {
    if (from === undefined) return NONE;
    const receivers = receiversByAction.getOrInsertComputed(action, () => new Set()).add(thread);
    if (now < next || !isDue(action)) return NONE;
    const [sender, receiver] = [findActorOn(profile, from), findActorOn(profile, thread)];
    if (sender === undefined || receiver === undefined) return NONE;
    const ms = drawJitter(random, setting, episode.timers);
    const late = Math.min(MAX_DELAY_MS, Math.ceil(ms * (0.3 + 0.3 * random.next())));
    next = now + ms * (1 + MAX_GAP * random.next());
    const victims = crashable.filter((actor) =>
      actor.thread !== from && (strikesRole ? receivers.has(actor.thread) : actor.thread === thread)
    );
    const faults = episode.draw(sender, receiver, ms, late);
    return [
      ...faults.filter((one) => isAllowed(setting, one)),
      ...toCrashes(victims, disk, setting),
    ];
  };
}

/**
 * Returns a series that keeps a system in recovery. It isolates an actor, or holds what it sends, just
 * before it handles a message, such as a deciding vote. The actor thus changes its state but tells
 * nobody. Several actors can be cut off at once, and they return roughly in turn.
 */
export function drawPursuit(random: Random, setting: SeriesSetting): FaultSeries | undefined {
  const kinds = listKinds(setting, ["partition", "delay"]);
  if (kinds.length === 0) return undefined;
  const kind = random.next() < HOLD_SHARE ? kinds.at(-1)! : kinds[0]!;
  const actors = setting.targets.get(kind)!;
  const mean = drawJitter(random, setting, PURSUIT_TIMERS);
  const isDue = drawTrigger(random, setting);
  let absences: { readonly who: string; readonly until: number }[] = [];
  return ({ action, thread }, now) => {
    absences = absences.filter(({ until }) => now < until);
    if (absences.length > actors.length / 2) return NONE;
    const who = actors.find((actor) => actor.thread === thread)?.name;
    if (who === undefined || absences.some((one) => one.who === who) || !isDue(action)) return NONE;
    const ms = Math.min(setting.maxDuration, Math.ceil(mean * (0.75 + random.next() / 2)));
    absences.push({ who, until: now + ms });
    return [{ do: kind, who, for: ms }];
  };
}

/** Returns a function that selects a limited number of arrivals, and favors some kinds of message. */
function drawTrigger(
  random: Random,
  { profile }: SeriesSetting,
): (action: string) => boolean {
  const percents = new Map<string, number>();
  let left = countDensestSeries(profile);
  return (action) => {
    if (left === 0 || !RECEIPT.test(action)) return false;
    const percent = percents.getOrInsertComputed(action, () => logUniform(random, ...PERCENT));
    if (random.below(100) >= percent) return false;
    left--;
    return true;
  };
}
