// The series of dense faults in which one actor after another is left with outdated knowledge. An
// episode combines faults that are harmless alone, and the actors recover before the next episode.

import type { Random } from "../../mod.ts";
import { drawSkew } from "./clock_series.ts";
import { pick } from "./choices.ts";
import { drawJitter, MAX_DELAY_MS, type Range } from "./network_series.ts";
import { type Moment, RECEIPT } from "./profile.ts";
import { EVERY_ACTOR, type FaultAction, type RandomFaultKind } from "./schedule.ts";
import {
  countDensestSeries,
  type FaultSeries,
  findTargetOn,
  NONE,
  type SeriesSetting,
} from "./series_setting.ts";

/** The chance that a message begins an episode, once the previous episode is over. */
const BEGIN_CHANCE = 0.25;
/** The longest time between two episodes, as a fraction of an episode's length. */
const MAX_GAP = 0.5;

/** The message at which an episode begins, and the episode's length in milliseconds. */
interface Scene {
  readonly sender: string;
  readonly receiver: string;
  /** The actors that have received this kind of message so far, apart from the sender. */
  readonly receivers: readonly string[];
  readonly ms: number;
}

/** A fault that begins `after` milliseconds into its episode, at the next event. */
type Step = FaultAction & { readonly after?: number };

interface Episode {
  /** The kinds of fault without which the episode is pointless. */
  readonly needs: readonly RandomFaultKind[];
  /** The range of its length, as a multiple of a timer. */
  readonly timers: Range;
  draw(scene: Scene, random: Random): Step[];
}

/** The sender hears nothing, repeats its request, and then gets the replies to the old one. */
const DEAFNESS: Episode = {
  needs: ["delay"],
  timers: [1.1, 2.5],
  draw: ({ sender, ms }) => [{ do: "delay", who: EVERY_ACTOR, peer: sender, for: ms }],
};

/**
 * The sender acts on replies from actors that have restarted since. The delay lets it learn of the
 * restarts first, so that its next messages reach the successors.
 */
const OVERSLEEPING: Episode = {
  needs: ["pause", "delay", "crash"],
  timers: [1, 2],
  draw({ sender, receivers, ms }, random) {
    const by = Math.min(MAX_DELAY_MS, Math.ceil(0.4 * ms));
    return [
      { do: "pause", who: sender, for: ms },
      { do: "delay", who: EVERY_ACTOR, peer: sender, by, for: by },
      ...receivers.map((who) => ({ ...crash(who, random), after: by * 0.5 * random.next() })),
    ];
  },
};

/** The restarted receiver has to decide about the sender without hearing from it. */
const BLIND_RESTART: Episode = {
  needs: ["partition", "crash"],
  timers: [2, 5],
  draw: ({ sender, receiver, ms }, random) => [
    { do: "partition", who: sender, peer: receiver, for: ms },
    crash(receiver, random),
  ],
};

/** The sender gets a late reply and has a wrong clock, while the receiver hears no more from it. */
const LAST_REPLY: Episode = {
  needs: ["delay", "loss"],
  timers: [8, 20],
  draw: ({ sender, receiver, ms }, random) => [
    {
      do: "delay",
      who: receiver,
      peer: sender,
      by: Math.min(MAX_DELAY_MS, Math.ceil(ms * (0.3 + 0.4 * random.next()))),
      for: ms,
    },
    { do: "loss", who: sender, peer: receiver, for: ms },
    { do: "clock", who: pick(random, [sender, receiver]), skew: drawSkew(random), for: ms },
  ],
};

const EPISODES = [DEAFNESS, OVERSLEEPING, BLIND_RESTART, LAST_REPLY];

function crash(who: string, random: Random): FaultAction {
  return { do: "crash", who, ...(random.next() < 0.5 && { unsynced: "lost" }) };
}

/** Returns a series that repeats one kind of episode, or `undefined` if the setting allows none. */
export function drawEpisodes(random: Random, setting: SeriesSetting): FaultSeries | undefined {
  const { profile, targets } = setting;
  const possible = EPISODES.filter(({ needs }) => needs.every((kind) => targets.has(kind)));
  if (possible.length === 0 || profile.methods.length === 0) return undefined;
  const episode = pick(random, possible);
  const nameOn = (thread: Moment["thread"]) => findTargetOn(setting, episode.needs[0]!, thread);
  const isAllowed = ({ do: kind, who }: Step): boolean =>
    who === EVERY_ACTOR || targets.get(kind)?.some(({ name }) => name === who) === true;
  const receiversByAction = new Map<string, Set<string>>();
  let waiting: { readonly at: number; readonly fault: FaultAction }[] = [];
  let left = countDensestSeries(profile);
  let next = 0;

  function begin(moment: Moment, now: number): void {
    if (moment.sender === undefined || !RECEIPT.test(moment.action)) return;
    const [sender, receiver] = [nameOn(moment.sender), nameOn(moment.thread)];
    if (sender === undefined || receiver === undefined) return;
    const known = receiversByAction.get(moment.action) ?? new Set();
    receiversByAction.set(moment.action, known.add(receiver));
    if (left <= 0 || now < next || random.next() >= BEGIN_CHANCE) return;
    const ms = drawJitter(random, setting, episode.timers);
    const receivers = [...known].filter((name) => name !== sender);
    const steps = episode.draw({ sender, receiver, receivers, ms }, random).filter(isAllowed);
    for (const { after = 0, ...fault } of steps) waiting.push({ at: now + after, fault });
    left -= steps.length;
    next = now + ms * (1 + MAX_GAP * random.next());
  }

  return (moment, now) => {
    begin(moment, now);
    if (waiting.length === 0) return NONE;
    const due = waiting.filter(({ at }) => at <= now);
    waiting = waiting.filter(({ at }) => at > now);
    return due.map(({ fault }) => fault);
  };
}
