// Finds the reasons why a fault that is about to be injected will affect less than it states.

import { formatBytes } from "../../../actors/util/units.ts";
import type { LineRates } from "../../../p2p/cluster/faults/lines.ts";
import type { Span } from "../schedule/schedule.ts";
import type { ResolvedFault, Selection } from "../faults/resolve_fault.ts";
import type { NoteDraft } from "./run_notes.ts";

/** Finds a random choice that a later entry of the same list names again. */
export function* findRepeatedTarget(selections: readonly Selection[]): Iterable<NoteDraft> {
  for (const first of selections.filter(({ by }) => by === "chance")) {
    const again = selections.find((other) => other !== first && other.id === first.id);
    if (again === undefined) continue;
    const text = `selected ${first.id} both as "${first.word}" and as "${again.word}". ` +
      `List "${again.word}" first to select different targets.`;
    yield { kind: "repeated-target", text };
  }
}

/** Finds a peer in two groups, unless both groups name it in the same way to make it a bridge. */
export function* findOverlap(groups: readonly (readonly Selection[])[]): Iterable<NoteDraft> {
  for (const [i, group] of groups.entries()) {
    for (const id of new Set(group.map(({ id }) => id))) {
      const earlier = groups.slice(0, i).flat().filter((other) => other.id === id);
      const own = group.filter((other) => other.id === id);
      const isBridge = earlier.some((a) =>
        own.some((b) => a.word === b.word || a.by === "name" && b.by === "name")
      );
      if (earlier.length === 0 || isBridge) continue;
      const text = `put ${id} into two groups, as "${earlier[0]!.word}" and as ` +
        `"${own[0]!.word}", so it reached both. Begin with the role or the names, and use only ` +
        "selectors after them, such as [[leader], [majority], [rest]].";
      yield { kind: "overlap", text };
    }
  }
}

/** In the receivers of a `link` fault, `rest` does not exclude the senders. */
export function* findSendersInRest(
  senders: readonly string[],
  receivers: readonly Selection[],
): Iterable<NoteDraft> {
  if (senders.length < 2) return;
  if (!receivers.some(({ word, id }) => word === "rest" && senders.includes(id))) return;
  const text = 'also affected the links between its senders, because "to: rest" includes them. ' +
    'List the receivers in "to".';
  yield { kind: "rest", text };
}

export function describeSkipped([first, ...others]: readonly string[]): NoteDraft {
  const targets = others.length === 0
    ? `${first}, which was`
    : `${first} and ${others.length} more, which were`;
  const text = `skipped ${targets} already down. Inject the fault when all targets are running.`;
  return { kind: "skipped", text };
}

/** Finds a receiver of a link fault that shares the thread of a sender. */
export function* findNeighbor(
  { peers, with: { to } }: ResolvedFault,
  threadOf: (name: string) => string,
): Iterable<NoteDraft> {
  for (const from of peers) {
    const neighbor = (to as readonly string[])
      .find((name) => name !== from && threadOf(name) === threadOf(from));
    if (neighbor === undefined) continue;
    const text = `did not affect ${describeNeighbors(from, neighbor)}`;
    return yield { kind: "shared-thread", text };
  }
}

export function describeNeighbors(from: string, to: string): string {
  return `messages from "${from}" to "${to}", because they share a thread. ` +
    'Start each actor with placement: "thread".';
}

/**
 * Finds the rates of a `bandwidth` fault that do not apply.
 *
 * @param lines the current rates of the fault's targets
 */
export function* findIdleRates(
  details: ResolvedFault["with"],
  lines: readonly LineRates[],
  hasOtherMachines: boolean,
): Iterable<NoteDraft> {
  for (const direction of ["up", "down"] as const) {
    const rate = details[direction] as Span | undefined;
    const fastest = Math.max(...lines.map((line) => line[direction]));
    if (rate === undefined || (typeof rate === "number" ? rate : rate.min) <= fastest) continue;
    const text = `did not raise "${direction}" above ${formatBytes(fastest)}/s, because the ` +
      "lowest rate wins. Undo the slower fault first, or set unequal rates in cluster.lines.";
    yield { kind: `idle-${direction}`, text };
  }
  if (details["down"] === undefined || !hasOtherMachines) return;
  const text = 'does not apply "down" to data from other machines. Set "up" on those machines.';
  yield { kind: "remote-down", text };
}
