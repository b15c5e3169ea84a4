// Exposes each election invariant as a check that scenarios can list.

import { INVARIANTS } from "../../election/invariants/mod.ts";
import type { Check } from "./evaluate.ts";

/** Maps the check names used in scenarios to invariant IDs. */
export const INVARIANT_NAMES: Readonly<Record<string, string>> = {
  "one-winner-per-epoch": "I1",
  "votes-backed": "I2",
  "one-vote-per-epoch": "I3",
  "candidacies-closed": "I4",
  "epochs-rise": "I5",
  "single-server": "I6",
  "registry-truth": "I7",
  "candidacies-backed": "I8",
  "winners-followed": "I9",
  "written-before-sent": "I10",
};

/**
 * One check per election invariant. Each check reports the violations that `TraceChecker` found.
 */
export const electionChecks: readonly Check[] = Object.entries(INVARIANT_NAMES).map(
  ([name, id]): Check => {
    const description = INVARIANTS.find((invariant) => invariant.id === id)?.description ?? id;
    return {
      name,
      description,
      throughout: true,
      evaluate({ violations, journal }) {
        const broken = violations.filter(({ invariant }) => invariant === id);
        const [first] = broken;
        if (first === undefined) {
          return journal.some(({ kind }) => kind.startsWith("election."))
            ? { verdict: "pass", message: description }
            : { verdict: "inconclusive", message: "no election occurred" };
        }
        const more = broken.length > 1 ? ` (and ${broken.length - 1} more)` : "";
        return {
          verdict: "fail",
          message: first.message + more,
          measured: broken.length,
          evidence: first.evidence,
          culprit: id,
        };
      },
    };
  },
);
