// Schedules the triggers of faults and workload actions: at a fixed time, periodically, or on an
// event.

import type { Random, SystemEvent } from "../../actors/mod.ts";
import type { Trigger } from "./schedule/schedule.ts";
import { nextOnGrid, roundToGrid, sampleSpan } from "./randomness.ts";
import { matchesFields } from "../../actors/util/records.ts";

/** Times are in milliseconds since the start of the run. */
interface TriggerContext {
  now(): number;
  at(time: number, fn: () => void): Disposable;
  subscribe(fn: (event: SystemEvent) => void): Disposable;
  /** Returns the random stream for the trigger's `count`th firing, counted from 1. */
  random(count: number): Random;
  /** Time after which no trigger fires. */
  readonly until: number;
}

/**
 * Called when a trigger fires. `count` numbers the firings from 1, and `event` is the event that
 * caused the firing, if any.
 */
export type TriggerCallback = (count: number, event?: SystemEvent) => void;

/** Calls `fire` each time `trigger` is due, until either `until` or disposal of the result. */
export function armTrigger(
  trigger: Trigger,
  run: TriggerContext,
  fire: TriggerCallback,
): Disposable {
  const context = { ...run, until: Math.min(trigger.until ?? Infinity, run.until) };
  if ("at" in trigger) return armAt(trigger, context, fire);
  return "every" in trigger ? armEvery(trigger, context, fire) : armEvent(trigger, context, fire);
}

type TriggerWith<K extends string> = Extract<Trigger, { readonly [key in K]: unknown }>;

/** Schedules one call of `fire` at the trigger's time, unless the run ends first. */
function armAt(
  { at }: TriggerWith<"at">,
  context: TriggerContext,
  fire: TriggerCallback,
): Disposable {
  const time = roundToGrid(sampleSpan(at, context.random(1).stream("at")));
  return time <= context.until ? context.at(time, () => fire(1)) : NOOP_DISPOSABLE;
}

/** Calls `fire` repeatedly at the trigger's interval, between its `from` and `until` times. */
function armEvery(
  { every, from = 0 }: TriggerWith<"every">,
  context: TriggerContext,
  fire: TriggerCallback,
): Disposable {
  let timer: Disposable | undefined;
  const next = (after: number, count: number): void => {
    const time = roundToGrid(after + sampleSpan(every, context.random(count).stream("every")));
    timer = time > context.until ? undefined : context.at(time, () => {
      next(time, count + 1);
      fire(count);
    });
  };
  next(from, 1);
  return { [Symbol.dispose]: () => timer?.[Symbol.dispose]() };
}

/** Calls `fire` after the `nth` matching event, or after every matching event if `nth` is 0. */
function armEvent(
  { event, nth = 1, where = {}, after }: TriggerWith<"event">,
  context: TriggerContext,
  fire: TriggerCallback,
): Disposable {
  let seen = 0;
  const fired = new Set<Disposable>();
  const subscription = context.subscribe((observed) => {
    if (!matchesEventKind(observed.kind, event) || !matchesFields(observed.data, where)) return;
    seen++;
    if (nth !== 0 && seen !== nth) return;
    const count = nth === 0 ? seen : 1;
    const wait = after === undefined ? 0 : sampleSpan(after, context.random(count).stream("after"));
    // Fire slightly after the event even if there is no delay. The peer that emitted the event must
    // first finish handling its current input.
    const time = nextOnGrid(context.now() + wait);
    if (time <= context.until) fired.add(context.at(time, () => fire(count, observed)));
  });
  return {
    [Symbol.dispose]() {
      subscription[Symbol.dispose]();
      for (const timer of fired) timer[Symbol.dispose]();
    },
  };
}

/** The trigger may omit the `election.` prefix, so `win` matches `election.win`. */
export function matchesEventKind(kind: string, triggerKind: string): boolean {
  return kind === triggerKind || kind === `election.${triggerKind}`;
}

const NOOP_DISPOSABLE: Disposable = { [Symbol.dispose]: () => {} };
