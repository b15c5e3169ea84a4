// Selects and orders the actors that the observer's table lists.

import { MAX_LISTED_MEMBERS } from "../runtime/core/listed_members.ts";
import { countLosses } from "../runtime/core/usage.ts";
import { createExactMatcher, matchesSearch, splitSearch } from "../util/search_words.ts";
import { recentMean, type TrackedActor } from "./history.ts";
import { findNotableMembers } from "./notable_members.ts";

/** An actor with more children than this is collapsed until the user expands it. */
const MAX_EXPANDED_CHILDREN = 100;

/** For each sort order of the table, the value by which actors are sorted, highest first. */
const RANKS: Readonly<Record<"busy" | "mailbox" | "problems", (actor: TrackedActor) => number>> = {
  busy: ({ series }: TrackedActor): number => recentMean(series.busy),
  mailbox: ({ series }: TrackedActor): number => series.queued.at(-1) ?? 0,
  problems: ({ row }: TrackedActor): number => (row.restarts ?? row.crashes) + countLosses(row),
};

export interface TableView {
  readonly order: "tree" | keyof typeof RANKS;
  /** Words that the label, ID or source file of a listed actor must contain. */
  readonly search: string;
  /** The rows that the user has expanded (true) or collapsed (false), by row key. */
  readonly expanded: ReadonlyMap<string, boolean>;
}

export interface VisibleActor {
  readonly actor: TrackedActor;
  readonly indent: number;
  /** Undefined if the actor has no children, or if the table is a flat list. */
  readonly isExpanded: boolean | undefined;
}

/** Returns a tree by default, and a flat list after a search or with a sort order. */
export function listVisible(actors: readonly TrackedActor[], view: TableView): VisibleActor[] {
  const words = splitSearch(view.search);
  if (view.order === "tree" && words.length === 0) return listTree(actors, view.expanded);
  let listed = actors.filter(({ row }) =>
    row.isMember ? matchesSearch(`${row.label} ${row.id ?? ""}`, words) : matchesSearch(
      `${row.label} ${row.id ?? ""} ${row.source?.replace(/^.*[\\/]/, "") ?? ""}`,
      words,
    )
  );
  if (view.order !== "tree") {
    const rank = RANKS[view.order];
    // Omit supervisors when sorting by time or mailbox size. Their mailboxes are sums over their
    // descendants, so they would always rank first.
    listed = listed.filter(({ row }) =>
      view.order === "problems" || row.kind !== "supervisor" || row.replica?.waiting
    )
      .filter((actor) => !actor.row.isMember || words.length > 0 || rank(actor) > 0)
      .sort((a, b) => rank(b) - rank(a));
  }
  const isExact = createExactMatcher(view.search);
  const exactness = ({ row }: TrackedActor): number => Number(isExact(row.label, row.id));
  return listed.sort((a, b) => exactness(b) - exactness(a))
    .map((actor) => ({ actor, indent: 0, isExpanded: undefined }));
}

/** Returns a sentence that says that groups may have more matches than `visible` lists, if so. */
export function describeUnlistedMatches(
  actors: readonly TrackedActor[],
  visible: readonly VisibleActor[],
  { search }: TableView,
): string | undefined {
  if (splitSearch(search).length === 0) return undefined;
  const matches = new Set(visible.map(({ actor }) => actor));
  const groups = actors.filter(({ row: { group }, descendants }, index) => {
    if (group === undefined) return false;
    const members = actors.slice(index + 1, index + 1 + descendants).filter(({ row }) =>
      row.isMember
    );
    return members.length < group.running &&
      members.filter((member) => matches.has(member)).length >= MAX_LISTED_MEMBERS;
  });
  if (groups.length === 0) return undefined;
  const labels = groups.map(({ row }) => row.label).join(", ");
  return `Only the first matches in ${labels} are listed. Type more of the name to find others.`;
}

/** Omits the descendants of collapsed actors. A collapsed group still shows its notable members. */
function listTree(
  actors: readonly TrackedActor[],
  expanded: TableView["expanded"],
): VisibleActor[] {
  const visible: VisibleActor[] = [];
  const notable = findNotableMembers(actors.map(({ row }) => row));
  for (let index = 0; index < actors.length; index++) {
    const actor = actors[index]!;
    const isExpanded = actor.descendants === 0 ? undefined : expanded.get(actor.row.key) ??
      (actor.row.kind !== "group" && !hasManyChildren(actors, index));
    visible.push({ actor, indent: actor.row.depth, isExpanded });
    if (isExpanded !== false) continue;
    const indent = actor.row.depth + 1;
    for (const member of actors.slice(index + 1, index + 1 + actor.descendants)) {
      if (member.row.depth !== indent || !notable.has(member.row)) continue;
      visible.push({ actor: member, indent, isExpanded: undefined });
    }
    index += actor.descendants;
  }
  return visible;
}

function hasManyChildren(actors: readonly TrackedActor[], parent: number): boolean {
  const last = parent + actors[parent]!.descendants;
  let children = 0;
  for (let index = parent + 1; index <= last; index += 1 + actors[index]!.descendants) {
    if (++children > MAX_EXPANDED_CHILDREN) return true;
  }
  return false;
}
