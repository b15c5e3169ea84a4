// The series of dense faults that begin when a message arrives, and leave its sender or its
// receiver with outdated knowledge.

import type { Random } from "../../actors/mod.ts";
import { drawSkew } from "./clock_series.ts";
import { logUniform, pick } from "./choices.ts";
import { drawJitter, MAX_DELAY_MS } from "./network_series.ts";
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
  type Range,
  type SeriesSetting,
  toCrashes,
} from "./series_setting.ts";

/** The range of the chance that a kind of message, such as `tell vote`, leads to a fault. */
const PERCENT = [4, 64] as const;
/** The range of a pursuit's durations, as a multiple of a timer. The others must notice the absence. */
const PURSUIT_TIMERS = [2.75, 5] as const;
/** The fraction of pursuits that hold the actor's messages. They keep the others in doubt. */
const HOLD_SHARE = 0.8;
/** The longest time between two episodes, as a fraction of an episode's length. */
const MAX_GAP = 0.3;

interface Episode {
  /** The kinds of fault without which the episode is pointless. */
  readonly needs: readonly RandomFaultKind[];
  /** The range of its length, as a multiple of a timer. */
  readonly timers: Range;
  /** The fraction of its series in which the receiver crashes as each episode begins. Default: 0. */
  readonly crashShare?: number;
  /** Whether each message that was overtaken begins an episode, even during another one. */
  readonly followsOldMessages?: boolean;
  draw(sender: string, receiver: string, ms: number, random: Random): FaultAction[];
}

const EPISODES: readonly Episode[] = [
  // The sender hears nothing, repeats its request, and then gets the replies to the old one.
  {
    needs: ["delay"],
    timers: [1.1, 2.5],
    draw: (sender, _receiver, ms) => [{ do: "delay", who: EVERY_ACTOR, peer: sender, for: ms }],
  },
  // The two have to decide about each other without hearing from each other.
  {
    needs: ["partition"],
    timers: [2, 5],
    crashShare: 0.9,
    draw: (sender, receiver, ms) => [{ do: "partition", who: sender, peer: receiver, for: ms }],
  },
  // The message is the last that the others hear of its sender, which cannot correct it.
  {
    needs: ["partition"],
    timers: [3, 8],
    crashShare: 0.25,
    followsOldMessages: true,
    draw: (sender, _receiver, ms) => [{ do: "partition", who: sender, for: ms }],
  },
  // The sender gets a late reply, the receiver hears no more from it, and their clocks disagree.
  {
    needs: ["delay", "loss"],
    timers: [8, 16],
    draw(sender, receiver, ms, random) {
      const by = Math.min(MAX_DELAY_MS, Math.ceil(ms * (0.3 + 0.3 * random.next())));
      return [
        { do: "delay", who: receiver, peer: sender, by, for: ms },
        { do: "loss", who: sender, peer: receiver, for: ms },
        { do: "clock", who: pick(random, [sender, receiver]), skew: drawSkew(random), for: ms },
      ];
    },
  },
];

/** Returns a series that repeats one kind of episode. The actors recover between two episodes. */
export function drawEpisodes(random: Random, setting: SeriesSetting): FaultSeries | undefined {
  const { profile, targets, hasMessages } = setting;
  const possible = EPISODES.filter(({ needs }) => needs.every((kind) => targets.has(kind)));
  if (possible.length === 0 || !hasMessages) return undefined;
  const { timers, crashShare = 0, followsOldMessages = false, draw } = pick(random, possible);
  const isDue = drawTrigger(random, setting);
  const crashable = random.next() < crashShare ? targets.get("crash") ?? [] : [];
  const disk = drawDiskLoss(random);
  const newestByLink = new Map<string, number>();
  let next = 0;
  return ({ action, thread, sender: from, sentIn }, now) => {
    if (from === undefined || sentIn === undefined) return NONE;
    const link = `${from}>${thread}`;
    const isOld = followsOldMessages && sentIn < (newestByLink.get(link) ?? 0);
    if (!isOld) newestByLink.set(link, sentIn);
    if ((now < next && !isOld) || !isDue(action, isOld)) return NONE;
    const [sender, receiver] = [findActorOn(profile, from), findActorOn(profile, thread)];
    if (sender === undefined || receiver === undefined) return NONE;
    const ms = drawJitter(random, setting, timers);
    next = now + ms * (1 + MAX_GAP * random.next());
    return [
      ...draw(sender, receiver, ms, random).filter((fault) => isAllowed(setting, fault)),
      ...toCrashes(crashable.filter((actor) => actor.thread === thread), disk, setting),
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
): (action: string, isCertain?: boolean) => boolean {
  const percents = new Map<string, number>();
  let left = countDensestSeries(profile);
  return (action, isCertain = false) => {
    if (left === 0 || !RECEIPT.test(action)) return false;
    const percent = percents.getOrInsertComputed(action, () => logUniform(random, ...PERCENT));
    if (!isCertain && random.below(100) >= percent) return false;
    left--;
    return true;
  };
}
