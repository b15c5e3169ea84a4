// The messages between the actor of a durable key and the keeper, which loads and saves its row.

import type { ActorId } from "../ids.ts";

/** What is stored for one key. */
export interface StateRow {
  /** The value as JSON. */
  readonly value: string;
  /** The time of the alarm, as an integer of milliseconds since the Unix epoch. */
  readonly alarm: number | null;
}

/** The spawn option `home`, with which the actor of a key finds its row. */
export interface StateHome {
  readonly keeper: ActorId;
  readonly key: string;
}

export const LOAD_METHOD = "troupe.load";
export const SAVE_METHOD = "troupe.save";

/** The method of a key's actor that runs its alarm. It returns an {@linkcode AlarmReply}. */
export const ALARM_METHOD = "troupe.alarm";

/** The time of the saved alarm if it is being changed or is not due by the actor's clock. */
export type AlarmReply = number | undefined;

export type LoadArgs = [key: string, epoch: number | undefined];

/** A `value` of null deletes the row. `isAlarmNew` is false if the write keeps the alarm. */
export type SaveArgs = [
  ...LoadArgs,
  value: string | null,
  alarm: number | null,
  isAlarmNew: boolean,
];

/** Returns whether the keeper serves `method`. */
export function isKeeperMethod(method: string): boolean {
  return method === LOAD_METHOD || method === SAVE_METHOD;
}

/** Returns whether `method` is one of the three methods of this protocol. */
export function isStateMethod(method: string): boolean {
  return isKeeperMethod(method) || method === ALARM_METHOD;
}
