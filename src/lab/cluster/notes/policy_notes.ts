// Finds a download that the cluster's policy kept from finishing.

import { listRefusingHolders } from "../checks/policy.ts";
import type { SeenDownload } from "../checks/observations.ts";
import type { TraceLine } from "../../core/results/run_result.ts";
import type { NoteDraft } from "../../core/notes/run_notes.ts";

/** Refusals are a policy's ordinary work, as long as the downloads finish. */
export function* findRefusedDownload(
  downloads: readonly SeenDownload[],
  journal: readonly TraceLine[],
): Iterable<NoteDraft> {
  for (const { peer, asked, done, removed } of downloads) {
    if (done !== undefined || removed) continue;
    const [holder] = listRefusingHolders(journal, peer, asked);
    if (holder === undefined) continue;
    const text =
      `refused ${peer} at ${holder} (policy.refused), and its download did not finish. ` +
      'Check that chooseUpload() returns an element of "waiting", or set a later "until".';
    return yield { kind: "refused", text };
  }
}
