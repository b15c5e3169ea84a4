// The keys that each fault has in a scenario file.

import { type FaultVerb, keysOf, type NamedDetail } from "../../p2p/cluster/faults/fault_table.ts";

/** The keys that apply only to a user's system, and not to the built-in cluster. */
export const SYSTEM_FAULT_KEYS: Partial<Record<FaultVerb, readonly NamedDetail[]>> = {
  crash: [["unsynced", {
    type: "word",
    values: ["chance", "lost", "kept"],
    about: "what happens to unsynced data in a simulated system",
  }]],
  link: [["ordered", {
    type: "flag",
    about: "in a system, other messages wait behind the calls that `only` delays",
  }]],
};

export function listFaultKeys(verb: FaultVerb): readonly NamedDetail[] {
  return [...keysOf(verb), ...SYSTEM_FAULT_KEYS[verb] ?? []];
}
