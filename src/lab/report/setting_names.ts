// Names the settings of a matrix in words, such as "Time of the crash" for `faults.0.at`.

import type { Matrix } from "../run_folder/matrix.ts";
import type { Schedule } from "../scenario/mod.ts";
import { hasRandomLimits } from "../scenario/to_schedule.ts";
import { capitalize } from "../../actors/util/text.ts";

/** The names of keys, by the last one or two segments of their paths. */
const KEY_NAMES: ReadonlyMap<string, string> = new Map([
  ["peers", "number of peers"],
  ["voters", "number of voters"],
  ["latency", "one-way latency"],
  ["profile", "timer profile"],
  ["heartbeat", "heartbeat interval"],
  ["timeout", "election timeout"],
  ["strategy", "supervision strategy"],
  ["holders", "holders of each file"],
  ["per-peer", "files per peer"],
  ["size", "file size"],
  ["up", "upload rate"],
  ["down", "download rate"],
  ["uploads", "upload slots"],
  ["downloads", "concurrent downloads"],
  ["loss", "message loss"],
  ["delay", "message delay"],
  ["duplicate", "duplicated messages"],
  ["reorder", "reordered messages"],
  ["only", "affected messages"],
  ["by", "added delay"],
  ["do", "kind of fault or action"],
  ["who", "affected peers"],
  ["to", "receiving peers"],
  ["leave", "peers leave after downloading"],
  ["until", "duration of the run"],
  ["arrivals.interval", "time between arrivals"],
  ["arrivals.within", "period of the arrivals"],
]);

/** The keys whose names end with their fault or action. */
const ENTRY_KEY_NAMES: ReadonlyMap<string, string> = new Map([
  ["at", "time of the"],
  ["for", "duration of the"],
  ["from", "start of the"],
  ["until", "end of the"],
  ["after", "delay before the"],
  ["who", "target of the"],
  ["how", "kind of"],
  ["count", "peers with the"],
]);

/** The faults whose verbs are nouns too. */
const FAULT_NOUNS = ["crash", "pause", "partition", "restart"];

/** Returns the name of each setting by its key. A name that would be ambiguous includes the key. */
export function nameSettings(matrix: Matrix): ReadonlyMap<string, string> {
  const keys = Object.keys(matrix.rows[0]!.settings);
  const names = keys.map((key) => capitalize(nameSetting(key, matrix, keys)));
  return new Map(names.map((name, i) => {
    const isUnique = names.indexOf(name) === names.lastIndexOf(name);
    return [keys[i]!, isUnique ? name : `${name} (${keys[i]})`];
  }));
}

function nameSetting(key: string, matrix: Matrix, varied: readonly string[]): string {
  const { schedule } = matrix;
  const path = key.split(".");
  const [section, index] = path;
  const last = path.findLast((segment) => !/^\d+$/.test(segment)) ?? key;
  if (section === "params") {
    return schedule?.cluster.policy === undefined ? toWords(last) : `parameter "${last}"`;
  }
  if ((section === "faults" || section === "work") && ENTRY_KEY_NAMES.has(last)) {
    const hasOneKind = !varied.includes(`${section}.${index}.do`);
    const entry = nameEntry(section, Number(index), hasOneKind ? matrix : undefined);
    return `${ENTRY_KEY_NAMES.get(last)} ${entry}`;
  }
  return KEY_NAMES.get(path.slice(-2).join(".")) ?? KEY_NAMES.get(last) ?? toWords(last);
}

function nameEntry(section: "faults" | "work", index: number, matrix?: Matrix): string {
  const schedule = matrix?.schedule;
  if (section === "work") {
    const action = schedule?.work[hasImplicitAction(schedule, matrix) ? index + 1 : index];
    return toWords(action?.work ?? "action");
  }
  const verb = schedule?.faults[index]?.verb;
  if (verb === undefined) return "fault";
  return FAULT_NOUNS.includes(verb) ? verb : `${verb} fault`;
}

/** Returns whether the schedule's first action is absent from the `work` of the user's file. */
export function hasImplicitAction(schedule: Schedule, matrix?: Matrix): boolean {
  return hasRandomLimits(schedule) && !matrix?.listsRandomLimits;
}

/** Splits a name such as `batchSize` or `batch_size` into words. */
function toWords(name: string): string {
  return name.replace(/(?<=[a-z])[A-Z](?=[a-z])/g, (letter) => ` ${letter.toLowerCase()}`)
    .replace(/[-_]/g, " ");
}
