// Reports what a cluster's policy has done to a run.

import type { TraceLine } from "../../core/results/run_result.ts";
import type { Check } from "./evaluate.ts";

/** A failure counts even if the scenario does not list this check, because it spoils the figures. */
export const policyCheck: Check = {
  name: "policy",
  description: "no hook of the cluster's policy throws or returns an invalid value",
  throughout: true,
  evaluate({ journal }) {
    const failure = journal.find(({ kind }) => kind === "policy.failed");
    if (failure === undefined) return { verdict: "pass", message: "no hook failed" };
    const { peer, seq, data } = failure;
    return { verdict: "fail", message: `${peer}: ${data?.["why"]}`, evidence: [seq] };
  },
};

/** Returns a message suffix with the holders that have refused `requester` since a time, or "". */
export function describeRefusals(
  journal: readonly TraceLine[],
  requester: string,
  since: number,
): string {
  const holders = listRefusingHolders(journal, requester, since).join(", ");
  return holders === "" ? "" : `; the policy's chooseUpload() refused ${requester} at ${holders}`;
}

export function listRefusingHolders(
  journal: readonly TraceLine[],
  requester: string,
  since: number,
): string[] {
  const refusals = journal.filter(({ kind, t, data }) =>
    kind === "policy.refused" && t >= since && data?.["requester"] === requester
  );
  return [...new Set(refusals.map(({ peer }) => peer!))];
}
