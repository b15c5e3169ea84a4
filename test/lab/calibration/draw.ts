// Generates scenarios with repeated and overlapping faults, in the syntax of a scenario file.

import { keyedRandom } from "../../../src/actors/mod.ts";
import { MEMBERS } from "./probe.ts";

/** Faults begin and end early in a slot, so the rest of each slot has a steady state. */
export const SLOT_MS = 800;
export const UNTIL_MS = 5 * SLOT_MS;
/** The probes run for one more slot, to show that `until` has ended the faults. */
export const SLOTS = 6;

export type Subject = "cluster" | "system" | "threads";

/** An entry of `faults`. */
// deno-lint-ignore no-explicit-any
export type Fault = Record<string, any>;

export class Dice {
  readonly #random;

  constructor(seed: number) {
    this.#random = keyedRandom(`calibration ${seed}`);
  }

  pick<T>(...items: T[]): T {
    return items[this.#random.below(items.length)];
  }

  members(): string[] {
    const length = this.pick(1, 1, 2, 3, 8);
    return [...new Set(Array.from({ length }, () => this.pick(...MEMBERS)))];
  }
}

function drawLink(dice: Dice, delay: number): Fault {
  return {
    do: "link",
    ...dice.pick({}, { to: dice.members() }),
    ...dice.pick({}, { both: true }),
    ...dice.pick({}, {}, { only: ["announce"] }),
    ...dice.pick<Fault>(
      { delay },
      { delay, jitter: 10 },
      { delay, reorder: 0.3 },
      { loss: dice.pick(0.3, 1) },
      { duplicate: dice.pick(0.3, 1) },
      { block: true },
      { hold: true },
    ),
  };
}

function drawPartition(dice: Dice): Fault {
  const groups = [["peer-1"], ["peer-2", dice.pick("peer-3", "peer-4")]];
  return {
    do: "partition",
    ...dice.pick<Fault>(
      { shape: "isolate" },
      { shape: "one-way" },
      { who: undefined, groups, "one-way": dice.pick(true, false) },
      { who: undefined, cuts: [[dice.pick(...MEMBERS), dice.members()]] },
    ),
  };
}

/** Returns a fault without a trigger and an end. */
export function drawEffect(dice: Dice, subject: Subject): Fault {
  // Real delays must stand out from the noise of the machine.
  const delays = subject === "threads"
    ? { link: 30, event: 0.5, disk: 30 }
    : { link: 10, event: 0.125, disk: 2 };
  const effects: Fault[] = [
    { do: "crash" },
    { do: dice.pick("crash", "restart") },
    { do: "pause" },
    drawLink(dice, delays.link),
    drawLink(dice, delays.link),
    drawPartition(dice),
    { do: "slow", by: delays.event },
    {
      do: "disk",
      ...dice.pick(
        { fault: "slow", by: delays.disk },
        { fault: dice.pick("fail", "full", "stall") },
      ),
    },
  ];
  if (subject !== "threads") {
    effects.push(dice.pick<Fault>(
      { do: "clock", rate: dice.pick(0.9, 1.1) },
      { do: "clock", skew: 900 },
      { do: "clock", jump: 30 },
      { do: "pause", asleep: true },
    ));
  }
  if (subject === "cluster") {
    effects.push(
      { do: "crash", how: dice.pick("throw", "exit", "memory", "hang") },
      { do: dice.pick("registry", "supervisor"), who: undefined },
    );
  }
  return { who: dice.members(), ...dice.pick(...effects) };
}

/** The parameters that select one of a verb's effects. */
const EFFECT_KEYS: Readonly<Record<string, readonly string[]>> = {
  link: ["delay", "jitter", "reorder", "loss", "duplicate", "block", "hold"],
  partition: ["groups", "cuts"],
  clock: ["rate", "skew", "jump"],
  pause: ["asleep"],
  bandwidth: ["up", "down"],
};

/** Returns the verb and the effect of an entry, such as `link block` or `crash hang`. */
export function kindOf(entry: Fault): string {
  const effect = entry.mix?.[0] ?? entry;
  const keys = EFFECT_KEYS[effect.do]?.filter((key) => key in effect) ?? [];
  return [effect.do, effect.how, effect.fault, effect.shape, ...keys].filter(Boolean).join(" ");
}

/** Returns the keys that determine how long a fault lasts. An `undo` can end it earlier. */
function drawEnd(dice: Dice, effect: Fault): Fault {
  const timed = { for: dice.pick(1, 2, 3) * SLOT_MS };
  if (effect.do === "restart" || effect.do === "supervisor") return {};
  if (effect.how === "hang") return timed;
  if (effect.do === "crash") {
    return dice.pick<Fault>(timed, timed, {}, { hold: true }, { stay: true });
  }
  if (effect.do === "registry") return dice.pick<Fault>(timed, { hold: true });
  return dice.pick<Fault>(timed, {});
}

export function drawFaults(
  dice: Dice,
  nextEffect: (index: number) => Fault,
  count = dice.pick(2, 3, 4, 5),
): Fault[] {
  return Array.from({ length: count }).flatMap((_, i) => {
    const id = `fault-${i}`;
    // Each fault has its own offset in the slot, so the order of two faults is never in doubt.
    const at = dice.pick(1, 2, 3) * SLOT_MS + 10 * (i + 1);
    const repeated = { at: `every ${SLOT_MS}ms`, from: at - SLOT_MS, until: at + 1.5 * SLOT_MS };
    const effect = nextEffect(i);
    const fault = { ...effect, ...drawEnd(dice, effect) };
    const entry = {
      id,
      ...dice.pick<Fault>({ at }, { at }, repeated),
      ...dice.pick(fault, fault, fault, { do: "nemesis", mix: [fault] }),
    };
    const undo = { at: at + SLOT_MS + 5, do: "undo", faults: dice.pick([id], [id], undefined) };
    return dice.pick([entry], [entry], [entry], [entry, undo]);
  });
}
