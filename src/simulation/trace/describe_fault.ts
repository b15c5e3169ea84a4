// Formats the `fault.*` events of a system for the event trace.

import { formatTraceValue } from "./format_value.ts";

/** Returns a short description such as `pause primary` or `partition a b | c`. */
export function describeFault(kind: string, data: Readonly<Record<string, unknown>>): string {
  const { id: _id, peer: _peer, how: _how, peers, verb, groups, from, to, ...details } = data;
  const names = (actors: unknown): string => Array.isArray(actors) ? actors.join(" ") : "";
  if (kind === "fault.undone") return `undo ${verb} ${names(peers)}`;
  let targets = names(peers);
  if (Array.isArray(groups)) targets = groups.map(names).join(" | ");
  else if (from !== undefined) targets = `${names(from)} -> ${names(to)}`;
  const set = Object.entries(details).filter(([, value]) => value !== false && value !== undefined);
  const suffix = set.length === 0 ? "" : ` ${formatTraceValue(Object.fromEntries(set))}`;
  return `${kind.slice("fault.".length)} ${targets}${suffix}`;
}
