// Lists the faults that are in effect at one time, as the user injected them and can end them.

import { FAULT_ROWS, type FaultVerb } from "../../../p2p/cluster/faults/fault_table.ts";
import { type FaultPeriod, isBlocking, type Link, SINGLE_MESSAGE_FAULT_MS } from "./faults.ts";
import type { RunHistory } from "./history.ts";

export interface ActiveFault {
  /** The IDs by which the fault is undone. Empty for a peer that only a restart brings back. */
  readonly ids: readonly string[];
  readonly verb: string;
  /** A short name, such as `paused` or `lossy links`. */
  readonly label: string;
  /** The IDs of the peers that the fault is aimed at. */
  readonly targets: readonly string[];
  /** The links that the fault blocks completely. */
  readonly blocked: readonly Link[];
}

/** A cluster of 0.13.0 has no `batch`. The parts of its faults begin within this many milliseconds. */
const MAX_PART_GAP_MS = 50;

/** The parameters of a `disk` fault, which read as adjectives. */
const DISK_STATES = ["full", "failing", "stalled", "slow"];

export function listActiveFaults(history: RunHistory, t: number): ActiveFault[] {
  const active = history.faults.at(t)
    .filter(({ verb, from, to }) => verb !== "link" || to - from > SINGLE_MESSAGE_FAULT_MS);
  const wholes = Map.groupBy(active, (_, i) => identifyWhole(active, i));
  const faults = [...wholes.values()].map((parts): ActiveFault => {
    const { verb, details, peers } = parts[0]!;
    const links = parts.flatMap(({ links }) => links);
    return {
      // The ID of a repeating fault's first injection also names the later injections.
      ids: parts.map(({ id }) =>
        active.some((one) => one.id.startsWith(`${id}.`)) ? `${id}.1` : id
      ),
      verb,
      label: nameFault(parts[0]!),
      targets: (links.length > 0 ? findHubs(links) : peers).map((peer) => history.peers[peer]!),
      blocked: isBlocking(verb, details) ? links : [],
    };
  });
  const held = faults.flatMap(({ verb, targets }) => verb === "crash" ? targets : []);
  const down = history.peers.filter((id, peer) =>
    history.at(peer, t)?.role === "down" && !history.restarts.isExpected(id, t) &&
    !held.includes(id)
  );
  return [
    ...faults,
    ...down.map((id) => ({ ids: [], verb: "crash", label: "down", targets: [id], blocked: [] })),
  ];
}

/**
 * Returns a key that the parts of one fault share. Another machine does not say which of its link
 * faults belong together, so those of one kind are listed and ended as one.
 */
function identifyWhole(faults: readonly FaultPeriod[], i: number): unknown {
  const [last, fault] = [faults[i - 1], faults[i]!];
  const { batch, by } = fault.details;
  if (batch !== undefined || fault.verb !== "link") return batch ?? fault;
  if (by !== undefined) return `${by} ${nameFault(fault)}`;
  return last && isNextPart(last, fault) ? identifyWhole(faults, i - 1) : fault;
}

/** Only a running cluster numbers its faults, so the faults of a scenario never match. */
function isNextPart(last: FaultPeriod, next: FaultPeriod): boolean {
  return Number(next.id) === Number(last.id) + 1 && next.from - last.from <= MAX_PART_GAP_MS &&
    nameFault(next) === nameFault(last) && !last.details["batch"] && !last.details["by"];
}

function nameFault({ verb, details }: FaultPeriod): string {
  if (isBlocking(verb, details)) return "cut off";
  if (verb === "link") return details["loss"] ? "lossy links" : "link fault";
  const diskStates = DISK_STATES.filter((state) => details[state]);
  if (verb === "disk" && diskStates.length > 0) return `${diskStates.join(", ")} disk`;
  return verb === "registry" ? "registry down" : FAULT_ROWS[verb as FaultVerb]?.label ?? "down";
}

/** Returns the peers that have the most of `links`, such as the smaller side of a partition. */
function findHubs(links: readonly Link[]): number[] {
  const counts: number[] = [];
  for (const peer of links.flat()) counts[peer] = (counts[peer] ?? 0) + 1;
  const most = Math.max(...Object.values(counts));
  return counts.flatMap((count, peer) => count === most ? peer : []);
}
