// Finds the searches of a run that had no result, and separates those of peers that were down.

import { pluralize } from "../../actors/util/text.ts";
import { parsePeerRange } from "../../p2p/cluster/peer_range.ts";
import type { RunStats } from "../results/run_result.ts";
import { sum } from "../statistics/descriptive.ts";
import { hasStuckSearch, listGroupsOf, splitGroup } from "../statistics/peer_groups.ts";
import type { NoteDraft } from "./run_notes.ts";

/** The kind of the note about searches that failed because their own peer was down. */
export const DOWN_SEARCHERS = "down-searchers";

/** The share of searches without a result from which a run has a note. */
const LOST_SEARCH_SHARE = 0.1;

export function* findSearchNotes(stats: RunStats): Iterable<NoteDraft> {
  const { searches = [] } = stats;
  const count = (field: "started" | "failed" | "failedWhileDown" | "unfinished"): number =>
    sum(searches.map((peer) => peer[field] ?? 0));
  const whileDown = count("failedWhileDown");
  if (whileDown > 0) yield describeDownSearchers(stats, whileDown, count("started"));
  const started = count("started") - whileDown;
  const unfinished = hasStuckSearch(stats) ? count("unfinished") : 0;
  const lost = count("failed") - whileDown + unfinished;
  if (lost <= LOST_SEARCH_SHARE * started) return;
  const scope = whileDown > 0 ? " of running peers" : "";
  const outcome = unfinished > 0 ? "failed or did not finish" : "failed";
  const text = `${lost} of ${countSearches(started)}${scope} ${outcome}. ` +
    "To check searches, set thresholds on searches:failed and search.time.";
  yield { kind: "lost-searches", text };
}

/** Returns whether `selected` has statistics of searches, and none includes a peer that was down. */
export function omitsDownSearchers(selected: readonly string[], stats: RunStats): boolean {
  const ofSearches = selected.filter((stat) => /^(search\.time|searches:failed)/.test(stat));
  return ofSearches.length > 0 && ofSearches.every((stat) => {
    const { group } = splitGroup(stat);
    return group !== undefined &&
      listDownSearchers(stats).every((peer) =>
        listGroupsOf(peer, [group], stats.peers).length === 0
      );
  });
}

function listDownSearchers({ searches = [] }: RunStats): string[] {
  return searches.filter(({ failedWhileDown = 0 }) => failedWhileDown > 0).map(({ peer }) => peer);
}

function describeDownSearchers(stats: RunStats, failed: number, started: number): NoteDraft {
  const numbers = listDownSearchers(stats).map((peer) => parsePeerRange(peer)![0])
    .sort((a, b) => a - b);
  const group = `(not ${numbers.join("+")})`;
  const remedy = numbers.length < stats.searches!.length
    ? `To leave out those peers, select searches:failed${group} and search.time${group}.`
    : 'To search only on running peers, set "who" to [tracker, followers].';
  const text = `${failed} of ${countSearches(started)} failed because the searching peer was ` +
    `down: ${numbers.map((number) => `peer-${number}`).join(", ")}. ${remedy}`;
  return { kind: DOWN_SEARCHERS, text };
}

function countSearches(count: number): string {
  return pluralize(count, "search", "searches");
}
