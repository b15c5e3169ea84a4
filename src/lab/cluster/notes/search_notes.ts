// Finds the searches of a run that had no result.

import { pluralize } from "../../../actors/util/text.ts";
import type { RunStats } from "../../core/results/run_result.ts";
import { sum } from "../../core/statistics/descriptive.ts";
import { hasStuckSearch } from "../peer_groups.ts";
import type { NoteDraft } from "../../core/notes/run_notes.ts";

/** The share of searches without a result from which a run has a note. */
const LOST_SEARCH_SHARE = 0.1;

export function* findSearchNotes(stats: RunStats): Iterable<NoteDraft> {
  const { searches = [] } = stats;
  const count = (field: "started" | "failed" | "unfinished"): number =>
    sum(searches.map((peer) => peer[field]));
  const started = count("started");
  const unfinished = hasStuckSearch(stats) ? count("unfinished") : 0;
  const lost = count("failed") + unfinished;
  if (lost <= LOST_SEARCH_SHARE * started) return;
  const outcome = unfinished > 0 ? "failed or did not finish" : "failed";
  const text = `${lost} of ${pluralize(started, "search", "searches")} ${outcome}. ` +
    "To check searches, set thresholds on searches:failed and search.time.";
  yield { kind: "lost-searches", text };
}
