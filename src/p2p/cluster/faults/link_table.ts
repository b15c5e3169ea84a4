// Link faults in the form that machines exchange, and the links that each fault affects.

import type { LinkFault } from "../../../actors/runtime/core/faults/api.ts";
import {
  type LinkChange,
  pairsBetween,
  partitionedPairs,
} from "../../../actors/runtime/core/faults/links.ts";
import { InvalidOptionError } from "../../../actors/mod.ts";
import { describeChoices } from "../../../actors/validate.ts";
import { selectorOfKind } from "../../../actors/runtime/core/faults/message_rule.ts";
import { TRACE_NAMES } from "../../peer/message_trace.ts";

/** The calls that a link fault affects for each name in its `only`. */
const MESSAGE_SELECTORS: ReadonlyMap<string, readonly string[]> = new Map([
  ...Object.entries(TRACE_NAMES).map((
    [kind, name],
  ): [string, string[]] => [name, [selectorOfKind("elect", kind)]]),
  ["announce", ["announce"]],
  // Small files are requested in bundles.
  ["chunk", ["chunk", "bundle"]],
]);

export const MESSAGE_NAMES: readonly string[] = [...MESSAGE_SELECTORS.keys()];

/** A link fault or partition as it is sent between machines, with peers identified by ID. */
export type LinksFault =
  | {
    readonly verb: "link";
    readonly from: readonly string[];
    readonly to: readonly string[];
    readonly fault: LinkFault;
  }
  | {
    readonly verb: "partition";
    /** All peers that the partition affects, including peers that are in no group. */
    readonly peers: readonly string[];
    readonly groups: readonly (readonly string[])[];
    readonly oneWay: boolean;
  };

export function peersOf(fault: LinksFault): readonly string[] {
  return fault.verb === "link" ? [...new Set([...fault.from, ...fault.to])] : fault.peers;
}

/**
 * Includes only the links that start at a peer in `senders`.
 *
 * @throws InvalidOptionError if `only` names an unknown message
 */
export function changeOf(fault: LinksFault, senders: readonly string[]): LinkChange {
  if (fault.verb === "partition") {
    const { peers, groups, oneWay } = fault;
    return { pairs: partitionedPairs(peers, groups, oneWay, senders), fault: { blocked: true } };
  }
  const from = fault.from.filter((peer) => senders.includes(peer));
  const only = fault.fault.only?.flatMap(selectorsOf);
  return { pairs: pairsBetween(from, fault.to), fault: { ...fault.fault, ...(only && { only }) } };
}

function selectorsOf(message: string): readonly string[] {
  const selectors = MESSAGE_SELECTORS.get(message);
  if (selectors !== undefined) return selectors;
  throw new InvalidOptionError("only", message, describeChoices(MESSAGE_NAMES, message));
}
