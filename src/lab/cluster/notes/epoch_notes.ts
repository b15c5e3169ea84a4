// Detects that the statistic `epochs` includes the handover to the tracker of `cluster.tracker`.

import type { TraceLine } from "../../core/results/run_result.ts";
import type { Schedule } from "../../core/schedule/schedule.ts";
import type { NoteDraft } from "../../core/notes/run_notes.ts";

export function* findCountedEpochs(
  { cluster, checks, measure = [] }: Schedule,
  journal: readonly TraceLine[],
): Iterable<NoteDraft> {
  const stats = [...measure, ...checks.flatMap(({ stat }) => stat ?? [])];
  if (cluster.tracker === undefined || !stats.some((stat) => /^epochs(\.|$)/.test(stat))) return;
  if (journal.filter(({ kind, t }) => kind === "election.win" && t <= 0).length < 2) return;
  const text = 'needed a handover before time 0, which "epochs" includes. To count only the ' +
    "elections of the run, measure failover.epochs and spurious.";
  yield { kind: "counted-epochs", text };
}
