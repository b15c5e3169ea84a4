// Finds an action whose group, as in `search.time(near)`, also contains another action's samples.

import type { PlannedWork, Schedule } from "../../core/schedule/schedule.ts";
import { listIncludedTerms } from "../peer_groups.ts";
import type { NoteDraft } from "../../core/notes/run_notes.ts";

/** A download or search that an action started. With `already`, it yields no sample. */
export interface ActionRequest {
  readonly action: PlannedWork;
  readonly request: { readonly peer: string; readonly already?: boolean };
}

/** The metrics to which each kind of action contributes. */
const METRICS_BY_WORK: Readonly<Partial<Record<PlannedWork["work"], readonly string[]>>> = {
  download: ["download.time", "downloads", "downloads.failed", "bytes"],
  search: ["search.time"],
};

/** @param peers the peers that the action selected */
export function* findMixedGroup(
  { id, work }: PlannedWork,
  peers: ReadonlySet<string>,
  requests: readonly ActionRequest[],
  { measure = [], checks }: Schedule,
): Iterable<NoteDraft> {
  for (const stat of [...measure, ...checks.flatMap(({ stat }) => stat ?? [])]) {
    const terms = listIncludedTerms(stat);
    const isMeasured = METRICS_BY_WORK[work]?.some((metric) => stat.startsWith(`${metric}(`));
    if (!isMeasured || !terms.includes(id)) continue;
    const other = requests.find(({ action, request: { peer, already } }) =>
      action.work === work && !terms.includes(action.id) && peers.has(peer) && !already
    );
    if (other === undefined) continue;
    const text = `shares ${other.request.peer} with ${other.action.id}, so ${stat} includes both ` +
      "actions. A group selects peers. Give each action its own peers, or compare the actions " +
      "with --matrix.";
    yield { kind: "mixed-group", text };
  }
}
