// Indexes the faults of a run: when each fault starts and ends, and which links it blocks.

import { verbsWhere } from "../../../p2p/cluster/faults/fault_table.ts";
import { pairsBetween, partitionedPairs } from "../../../actors/runtime/core/faults/links.ts";
import type { TraceLine } from "../../../lab/run/mod.ts";
import type { Cuts } from "../../../lab/core/schedule/shapes.ts";

/** A fault's active period in milliseconds. For an instantaneous fault, `to` equals `from`. */
export interface FaultPeriod {
  readonly id: string;
  readonly verb: string;
  readonly from: number;
  to: number;
  /** The indexes of the affected peers. An empty list means all peers. */
  readonly peers: readonly number[];
  /** The fault's parameters, such as `loss`. */
  readonly details: Readonly<Record<string, unknown>>;
  /** The directed links that a network fault affects, as pairs of peer indexes. */
  readonly links: readonly Link[];
}

export type Link = readonly [from: number, to: number];

/** The directed links, as pairs of peer indexes, that a fault blocks during a period. */
interface BlockedLinks {
  readonly id: string;
  readonly from: number;
  to: number;
  readonly blockedLinks: readonly Link[];
}

/** The verbs of the faults that stay active until they are undone, even without `hold`. */
const LASTING_VERBS = verbsWhere(({ resource }) => !!resource && resource !== "registry");
/**
 * The longest link fault that is assumed to target a single message. The diagram does not draw such
 * a short fault as a blocked link.
 */
export const SINGLE_MESSAGE_FAULT_MS = 2;

/** Collects the faults and blocked links of a run. Times are in milliseconds of run time. */
export class FaultIndex {
  readonly all: FaultPeriod[] = [];
  readonly cuts: BlockedLinks[] = [];
  readonly #peerIndexes: ReadonlyMap<string, number>;
  /**
   * Whether the trace comes from the scenario runner, which reports faults as `lab.*` events. The
   * cluster reports the same faults as `fault.*` events. If both exist, the list of faults is built
   * from the `lab.*` events.
   */
  #isLab = false;

  /** @param peerIndexes the index of each peer, by peer ID */
  constructor(peerIndexes: ReadonlyMap<string, number>) {
    this.#peerIndexes = peerIndexes;
  }

  at(t: number): FaultPeriod[] {
    return this.all.filter(({ from, to }) => from <= t && t < to);
  }

  blockedLinksAt(t: number): BlockedLinks["blockedLinks"] {
    return this.cuts
      .filter(({ from, to }) => from <= t && t < to && to - from > SINGLE_MESSAGE_FAULT_MS)
      .flatMap((cut) => cut.blockedLinks);
  }

  /** Records a `fault.*` event from the cluster or a `lab.*` event from the scenario runner. */
  add({ kind, t, data = {} }: TraceLine): void {
    if (kind.startsWith("fault.")) {
      return this.#addClusterFault(kind.slice("fault.".length), t, data);
    }
    this.#isLab = true;
    if (kind === "lab.fault") this.#recordStart(String(data["verb"]), t, data);
    else this.#recordEnd(t, String(data["id"]));
  }

  /**
   * Handles a `fault.*` event from the cluster, and records when the affected links become blocked
   * or unblocked. Also records when the fault starts or ends, unless the scenario runner reports
   * that through its own `lab.*` events.
   */
  #addClusterFault(verb: string, t: number, data: Readonly<Record<string, unknown>>): void {
    const id = String(data["id"]);
    if (verb === "undone") {
      const cut = this.cuts.findLast((one) => one.id === id);
      if (cut !== undefined) cut.to = t;
      if (!this.#isLab) this.#recordEnd(t, id);
      return;
    }
    const blockedLinks = isBlocking(verb, data) ? this.#listLinks(verb, data) : [];
    if (blockedLinks.length > 0) this.cuts.push({ id, from: t, to: Infinity, blockedLinks });
    if (!this.#isLab) this.#recordStart(verb, t, data);
  }

  /** A lasting fault stays open until it is undone. Any other fault has zero duration. */
  #recordStart(verb: string, t: number, data: Readonly<Record<string, unknown>>): void {
    const details = Object(data["with"] ?? data);
    const isHeld = details.hold === true;
    const isOngoing = LASTING_VERBS.has(verb) || data["for"] !== undefined || isHeld;
    this.all.push({
      id: String(data["id"]),
      verb,
      from: t,
      to: isOngoing ? Infinity : t,
      peers: this.#toPeerIndexes(data["peers"] ?? data["peer"]),
      details,
      links: this.#listLinks(verb, { peers: data["peers"], ...details }),
    });
  }

  #listLinks(verb: string, data: Readonly<Record<string, unknown>>): Link[] {
    return listLinks(verb, data).map((ends) => this.#toPeerIndexes(ends))
      .flatMap(([from, to]) => to === undefined ? [] : [[from!, to] as const]);
  }

  #recordEnd(t: number, id: string): void {
    const ended = this.all.findLast((fault) => fault.id === id);
    if (ended !== undefined) ended.to = t;
  }

  /** Converts a peer ID or a list of IDs to peer indexes, skipping unknown IDs. */
  #toPeerIndexes(peers: unknown): number[] {
    return [peers].flat().flatMap((peer) => this.#peerIndexes.get(String(peer)) ?? []);
  }
}

/** Whether a fault stops all messages on its links, which the diagram shows as a wall. */
export function isBlocking(verb: string, { blocked, only }: FaultPeriod["details"]): boolean {
  return verb === "partition" || (verb === "link" && blocked === true && only === undefined);
}

/** Returns the directed links that a fault affects, as pairs of peer IDs. */
function listLinks(
  verb: string,
  { peers, from = peers, to = [], both, cuts, groups = [], oneWay }: FaultPeriod["details"],
): (readonly [string, string])[] {
  if (verb === "link") {
    const pairs = pairsBetween(from as string[], [to].flat() as string[]);
    return both === true ? [...pairs, ...pairs.map(([a, b]) => [b, a] as const)] : pairs;
  }
  if (verb !== "partition") return [];
  return cuts === undefined
    ? partitionedPairs(peers as string[], groups as string[][], oneWay === true)
    : (cuts as Cuts).flatMap(([from, to]) => pairsBetween([from], to));
}
