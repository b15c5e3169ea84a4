// The explanations that `troupe explain` prints for checks, statistics and mutants.

import { INVARIANT_NAMES } from "../cluster/checks/elections.ts";
import { CHECKS } from "../cluster/checks/evaluate.ts";
import { MUTANTS } from "../election/mutants/mod.ts";
import { parseStat } from "../core/statistics/stat.ts";

/** An entry that `troupe explain` can print. */
export interface Topic {
  readonly kind: "check" | "statistic" | "mutant";
  readonly name: string;
  readonly also?: readonly string[];
  /** A one-sentence definition. */
  readonly description: string;
  /** Additional paragraphs, such as what a failure means and how to investigate it. */
  readonly more?: readonly string[];
}

/** For each check, what a failure means and how to investigate it. */
const CHECK_ADVICE: Readonly<Record<string, readonly string[]>> = {
  "one-winner-per-epoch": [
    "Having at most one tracker per epoch is the main safety property. Two trackers (split " +
    "brain) would each keep their own file index.",
    "Compare the votes that the two winners counted, and look for a voter that voted for both.",
  ],
  "votes-backed": [
    "A peer won an election with too few votes. To see which votes the peer counted, read its `election.count` events before the `election.win` event.",
  ],
  "one-vote-per-epoch": [
    "A voter may not change its vote within an epoch, with one exception. A candidate may " +
    "withdraw once and vote for a rival with a smaller ID.",
    "Check the voter's role and epoch at the time of its second vote.",
  ],
  "candidacies-closed": [
    "A candidate that gives its vote to a rival must stop counting votes for itself. " +
    "Otherwise, both candidates count the same vote.",
  ],
  "epochs-rise": [
    "A peer that forgets its epoch can vote twice in that epoch. Check the peer's disk.",
  ],
  "single-server": [
    "Two peers from different epochs served as tracker at the same time, because their " +
    "leases overlapped.",
    "Check when the older tracker last heard from a quorum, and how its lease was calculated.",
  ],
  "registry-truth": [
    "Check whether the peer that registered as the tracker of the epoch is the peer that won that election.",
  ],
  "candidacies-backed": [
    "A pre-vote must not change any state. The epoch may increase only after a quorum grants " +
    "pre-votes.",
  ],
  "winners-followed": [
    "Find the heartbeat that made the peer follow this tracker, and check whether its sender won that epoch.",
  ],
  "written-before-sent": [
    "If a vote is sent before it is written to disk, a crash can erase it, and the peer can " +
    "vote again.",
  ],
  agreed: [
    "Elections take a random time. If the time limit is shorter than a few election " +
    "timeouts, this check can fail even without a bug.",
    "Check which peers are down, which tracker each peer follows, and whether a majority of " +
    "the voters is running.",
  ],
  "catalogue-truth": [
    "Look for `announce.failed` events, and check which peer was tracker when the files were " +
    "added.",
  ],
  downloads: ["Look for `download.holder_lost` and `download.failed` events."],
  answered: [
    "An ask with no timeout waits forever if it gets no reply. The check ignores asks that have a " +
    "timeout. It also ignores the ask that a follower uses to detect its tracker's exit.",
  ],
  supervision: [
    "A supervisor that exceeds its restart limit (intensity) stops, together with all its " +
    "children.",
  ],
  stat: ["Run `troupe explain failover.p99` to see how thresholds are named."],
};

/** The topics for all checks and mutants. Invariant IDs are aliases of their checks. */
const CHECK_TOPICS: readonly Topic[] = [
  ...[...CHECKS.values()].map(({ name, description }): Topic => ({
    kind: "check",
    name,
    description,
    ...(INVARIANT_NAMES[name] !== undefined && { also: [INVARIANT_NAMES[name]] }),
    ...(name === "agreed" && { also: ["L1"] }),
    ...(CHECK_ADVICE[name] && { more: CHECK_ADVICE[name] }),
  })),
  {
    kind: "check",
    name: "faults-fired",
    description: "every planned fault was injected; otherwise the run is inconclusive",
    more: [
      "A fault that targets `candidate` fails if no peer is a candidate at that time. " +
      "Trigger it with `when: { event: candidate }`.",
    ],
  },
  {
    kind: "check",
    name: "work-fired",
    description: "the trigger of every workload action fired; otherwise the run is inconclusive",
    more: ["Change the trigger, or set a later `until`."],
  },
  {
    kind: "check",
    name: "no-errors",
    description: "no actor of your own system crashed with an error that no fault injected",
    more: ["To let actors crash on purpose, list the check in `expect.allow`."],
  },
  {
    kind: "check",
    name: "progress",
    description: "your own system answers each client of its workload again after the faults",
    more: [
      "A refusal is an answer. To require a success, give the check a time limit in " +
      "`expect.eventually`. If the system need not recover, list the check in `expect.allow`.",
    ],
  },
  ...MUTANTS.map(({ name, says, model }): Topic => ({
    kind: "mutant",
    name,
    description: says,
    more: [
      `Enable this deliberate bug with \`cluster: { mutant: ${name} }\` or \`troupe fuzz ` +
      `--mutant ${name}\`.`,
      model === undefined
        ? "The bug depends on timing, so the model checker, which has no clock, cannot find it."
        : "The model checker also finds this bug.",
    ],
  })),
];

export const TOPICS: readonly Topic[] = CHECK_TOPICS;

/** Finds a topic by name or alias, or generates one for a statistic. Undefined if unknown. */
export function explain(name: string): Topic | undefined {
  const word = name.toLowerCase();
  const found = TOPICS.find((topic) =>
    [topic.name, ...topic.also ?? []].some((known) => known.toLowerCase() === word)
  );
  return found ?? explainStatistic(name);
}

/** Returns undefined if `name` is not a statistic, such as `failover.p99`. */
function explainStatistic(name: string): Topic | undefined {
  try {
    const { metric } = parseStat(name);
    return {
      kind: "statistic",
      name,
      description: `a statistic: ${metric.description} (${
        metric.unit === "part" ? "fraction" : metric.unit
      })`,
      more: [
        'In a scenario: `expect: { stats: { failover.all.p99: "< 500ms" } }`.',
        "To choose a statistic, add a suffix to the metric's name: .mean, .min, .max, .sum, .n (the sample count) or a percentile such as .p99.",
      ],
    };
  } catch {
    return undefined;
  }
}
