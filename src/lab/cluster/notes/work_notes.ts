// Describes workload actions that did less than the scenario states.

import { pluralize } from "../../../actors/util/text.ts";
import type { PlannedWork } from "../../core/schedule/schedule.ts";
import type { NoteDraft } from "../../core/notes/run_notes.ts";

export function describeCutDownloads(count: number): NoteDraft {
  const text =
    `the run ended with ${pluralize(count, "download")} unfinished, while data was still ` +
    'arriving. Set a later "until" or a longer "quiet", or wait with c.until.done() in a program.';
  return { kind: "cut-downloads", text };
}

export function describeTooFewPeers(found: number, wanted: number): NoteDraft {
  const peers = found === 0 ? "no peer" : `only ${found} of ${pluralize(wanted, "peer")}`;
  return { kind: "too-few-peers", text: `found ${peers} to run on. Select more peers with "who".` };
}

/** Describes a download or a removal that found nothing to do on `peer`. */
export function describeIdleWork({ work, with: details }: PlannedWork, peer: string): NoteDraft {
  const idle = (reason: string): NoteDraft => ({
    kind: "idle",
    text: `did nothing on ${peer}, ${reason}`,
  });
  if (work === "removeFile") return idle('which had no such file. Name a holder with "who".');
  if (details?.["file"] === undefined) {
    return idle("which had no file left to download. Add files with cluster.files.");
  }
  const remedy = details["arrivals"] === undefined
    ? 'Change "who", or use "arrivals" to start each peer once.'
    : 'Give each download action its own peers with "who", and trigger it only once.';
  return idle(`which already had the file or was downloading it. ${remedy}`);
}
