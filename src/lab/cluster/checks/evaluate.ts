// The table of checks that a scenario can list for the cluster.

import { VetoHistory } from "../../../p2p/peer/policy/veto_history.ts";
import { pluralize } from "../../../actors/util/text.ts";
import { followedByAll, type Following, followingOf } from "../../../p2p/cluster/events/view.ts";
import { expectedIndex, indexMatchesShared, type Observations } from "./observations.ts";
import {
  type CheckResult,
  inOrder,
  lastFaultAt,
  type TraceLine,
  WORK_FIRED,
} from "../../core/results/run_result.ts";
import { clusterOutages } from "../cluster_outages.ts";
import { type PlannedCheck, type PlannedWork, wordOfWork } from "../../core/schedule/schedule.ts";
import { timersOf } from "../../../distributed/election/mod.ts";
import { electionChecks } from "./elections.ts";
import { describeRefusals, policyCheck } from "./policy.ts";
import { evaluateStatistic } from "../../core/checks/thresholds.ts";
import {
  describeMissingEvent,
  excuseIfAllowed,
  formatCheckName,
  isListed,
} from "../../core/checks/verdict.ts";
import { readClusterSamples } from "../read_samples.ts";

/** A property that a scenario can require of a run. */
export interface Check {
  /** The name under which scenarios list the check. */
  readonly name: string;
  readonly description: string;
  /** Whether the property must hold at all times, so that a `within` time limit has no effect. */
  readonly throughout?: boolean;
  evaluate(seen: Observations, planned: PlannedCheck): Omit<CheckResult, "check">;
}

/** Liveness (L1): once all faults are undone, the peers agree on one tracker in time. */
const agreedCheck: Check = {
  name: "agreed",
  description: "all running peers agree on one tracker soon after the last fault",
  evaluate(seen, { within }) {
    const { agreedAt, view } = seen.recovery;
    const limit = within ?? seen.schedule.quiet;
    if (agreedAt === undefined) {
      const who = view.map(({ id, role, epoch, tracker }) =>
        `${id} is ${role} in epoch ${epoch}, ${
          tracker === undefined ? "no tracker" : `following ${tracker}`
        }`
      );
      const vetoes = new VetoHistory();
      for (const { kind, epoch, role, data } of seen.journal) {
        vetoes.observe({ kind, data: { epoch, role, ...data } });
      }
      const why = [vetoes.describe() ?? [], who].flat().join("; ");
      const message = `the peers did not agree on a tracker within ${limit} ms: ${why}`;
      return { verdict: "fail", message, limit, culprit: "L1" };
    }
    // If the check sets no `within` time limit, measure from the start of the recovery period. That
    // period starts when the run undoes all remaining faults, and lasts `schedule.quiet`.
    const { took, what } = within === undefined
      ? { took: agreedAt - seen.recovery.healedAt, what: "all faults were undone" }
      : measureAgreementAfterFaults(seen, agreedAt);
    const measured = Math.max(0, took);
    const message = `agreed ${Math.round(measured)} ms after ${what}`;
    const recoveryNote = describeForcedRecovery(seen);
    return measured <= limit
      ? { verdict: "pass", message, ...(recoveryNote && { caveat: recoveryNote }), measured, limit }
      : { verdict: "fail", message, measured, limit, culprit: "L1" };
  },
};

/**
 * Returns a note for the report if the cluster recovered only because the run ended. At its end, a
 * run undoes the faults that are still active. If the cluster had no tracker at that moment, the
 * note names those faults and the length of the outage. Otherwise returns undefined.
 */
function describeForcedRecovery(
  { fired, journal, recovery, schedule }: Observations,
): string | undefined {
  const lasting = fired.filter(({ id }) => recovery.undone?.includes(id));
  const ended = Math.min(...lasting.map(({ undoneAt = Infinity }) => undoneAt));
  if (ended === Infinity) return undefined;
  const outage = clusterOutages(inOrder(journal), schedule.cluster)
    .find(({ at, until = Infinity }) => at < ended && ended <= until);
  if (outage === undefined) return undefined;
  // Add no note if a peer had just won an election when the faults were undone. That peer was about
  // to serve as tracker, and was only waiting for the replies to its first heartbeat.
  if (hasFreshWinner(journal, ended, timersOf(schedule.cluster).timeoutMin)) return undefined;
  const ids = [...new Set(lasting.map(({ planned }) => planned))];
  const ms = Math.round(ended - Math.max(0, outage.at));
  return `no tracker had served for ${ms} ms when the end of the run undid ${ids.join(", ")}`;
}

/**
 * Returns whether a peer won an election at most `ms` milliseconds before `time`, and was still
 * waiting for its first lease at `time`.
 */
function hasFreshWinner(journal: readonly TraceLine[], time: number, ms: number): boolean {
  const win = journal.findLast(({ kind, t }) => kind === "election.win" && t <= time);
  if (win === undefined || time - win.t > ms) return false;
  return !journal.some(({ kind, peer, t }) =>
    peer === win.peer && t >= win.t && t <= time &&
    ["election.lease_gained", "election.stepdown", "peer.down"].includes(kind)
  );
}

/**
 * Measures how long the peers took to agree on a tracker after the last fault or departure.
 * Peers that crashed permanently or left are ignored.
 *
 * @returns `took`, the duration in milliseconds, and `what`, a phrase for messages that names the
 * point from which the duration was measured: "the last fault", "the last departure", or "the start"
 * if the run had neither
 */
function measureAgreementAfterFaults(
  { journal, fired, schedule, recovery }: Observations,
  agreedAt: number,
): { readonly took: number; readonly what: string } {
  const { departures = {} } = recovery;
  const after = Math.max(lastFaultAt(fired), ...Object.values(departures));
  const dead = fired.flatMap(({ with: details, peers }) => details["stay"] === true ? peers : [])
    .concat(Object.keys(departures));
  const peers = recovery.view.map(({ id }) => id).filter((id) => !dead.includes(id));
  const stableMs = timersOf(schedule.cluster).timeoutMax;
  const since = findAgreementTime({ journal, peers, after, minStableMs: stableMs }) ?? agreedAt;
  if (after > lastFaultAt(fired)) return { took: since - after, what: "the last departure" };
  return { took: since - after, what: fired.length === 0 ? "the start" : "the last fault" };
}

/** Times are in milliseconds since the start of the run. */
interface AgreementQuery {
  readonly journal: readonly TraceLine[];
  /** IDs of the peers that must agree. The tracker must be among these peers. */
  readonly peers: readonly string[];
  readonly after: number;
  /**
   * How long an agreement must last to count, in milliseconds. After a fault, peers may keep
   * following a lost tracker for this long before they notice.
   */
  readonly minStableMs: number;
}

/**
 * Returns the first time, at or after `after`, at which all peers reached a stable agreement on one
 * tracker. An agreement is stable if it lasts longer than `minStableMs`, or until the journal ends.
 * Returns undefined if there was no such agreement.
 */
function findAgreementTime(
  { journal, peers, after, minStableMs: stableMs }: AgreementQuery,
): number | undefined {
  const follows = new Map<string, Following>();
  const present = (): string | undefined => {
    const followed = followedByAll(peers.map((id) => follows.get(id) ?? followingOf(id)));
    return followed && `${followed.tracker} ${followed.epoch}`;
  };
  let agreement: string | undefined;
  let since = after;
  for (const { kind, peer = "", t, epoch, data } of inOrder(journal)) {
    if (kind === "peer.role") follows.set(peer, followingOf(peer, epoch, data?.["tracker"]));
    else if (kind === "peer.up" || kind === "peer.down") follows.delete(peer);
    else continue;
    const now = present();
    if (now === agreement) continue;
    if (agreement !== undefined && t - since > stableMs) return since;
    agreement = now;
    since = Math.max(t, after);
  }
  return agreement === undefined ? undefined : since;
}

/** The file index is what the `list net` console command prints. */
const fileIndexCheck: Check = {
  name: "catalogue-truth",
  description:
    "after the faults end, the file index lists exactly the files that the running peers share",
  evaluate({ recovery, schedule }, { within: limit }) {
    const { catalogueAt, healedAt, calmSince = healedAt, inTime } = recovery;
    const within = limit ?? schedule.quiet;
    const isLate = inTime !== undefined && !indexMatchesShared(inTime.network, inTime.shared);
    const { network, shared } = isLate ? inTime : recovery;
    const union = expectedIndex(shared);
    if (union.size === 0 && schedule.cluster.files === undefined) {
      return { verdict: "inconclusive", message: "no peer shares a file" };
    }
    if (catalogueAt === undefined || !indexMatchesShared(network, shared)) {
      return {
        verdict: "fail",
        message: `the file index was not correct within ${within} ms: ${
          describeIndexDifference(network, union)
        }`,
        limit: within,
        culprit: "catalogue",
      };
    }
    if (inTime !== undefined) {
      const message =
        `${pluralize(union.size, "file")} indexed ${within} ms after the last fault or workload ` +
        "action";
      return { verdict: "pass", message, measured: within, limit: within };
    }
    const from = limit === undefined ? healedAt : calmSince;
    const took = catalogueAt - from;
    const what = limit === undefined
      ? "all faults were undone"
      : "the last fault or workload action";
    const message = `${pluralize(union.size, "file")} indexed ${Math.round(took)} ms after ${what}`;
    return took <= within
      ? { verdict: "pass", message, measured: took, limit: within }
      : { verdict: "fail", message, measured: took, limit: within, culprit: "catalogue" };
  },
};

/** Describes the missing files, extra files and wrong holders. */
function describeIndexDifference(
  actualIndex: Parameters<typeof indexMatchesShared>[0],
  expectedHolders: ReturnType<typeof expectedIndex>,
): string {
  if (actualIndex === undefined) return "no peer could list the network's files";
  const listed = new Map(
    actualIndex.map(({ name, fileId, holders }) => [`${name} ${fileId}`, holders]),
  );
  const missing = [...expectedHolders.keys()].filter((file) => !listed.has(file));
  const more = [...listed.keys()].filter((file) => !expectedHolders.has(file));
  const wrong = [...expectedHolders].filter(([file, holders]) => {
    const entry = listed.get(file);
    return entry !== undefined && [...entry].sort().join() !== holders.join();
  });
  const some = (what: string, files: readonly string[]): string =>
    files.length === 0
      ? ""
      : `${files.length} ${what} (${files[0]!.slice(0, files[0]!.lastIndexOf(" "))})`;
  return [
    some("missing", missing),
    some("listed but not shared", more),
    some("listed with the wrong holders", wrong.map(([file]) => file)),
  ].filter((text) => text !== "").join(", ") || "the index became correct only later";
}

const answeredCheck: Check = {
  name: "answered",
  description: "no ask without a timeout is still waiting at the end of the run",
  evaluate({ recovery }) {
    const waiting = Object.entries(recovery.pending);
    const count = waiting.reduce((sum, [, asks]) => sum + asks, 0);
    if (count === 0) return { verdict: "pass", message: "no asks are pending" };
    const where = waiting.map(([node, asks]) => `${asks} on ${node}`).join(", ");
    return {
      verdict: "fail",
      message: `${pluralize(count, "ask")} without a reply: ${where}`,
      measured: count,
      culprit: "ask",
    };
  },
};

const downloadsCheck: Check = {
  name: "downloads",
  description: "every requested download completes, and its content matches the shared file",
  evaluate({ downloads: asked, fired, journal }, { within = Infinity }) {
    const all = asked.filter(({ removed }) => removed !== true);
    if (all.length === 0) return { verdict: "inconclusive", message: "nothing was downloaded" };
    const damaged = all.filter(({ intact }) => intact === false);
    const lost = all.filter(({ done }) => done === undefined);
    const [first] = [...damaged, ...lost];
    const calm = lastFaultAt(fired);
    const took = Math.max(...all.map(({ asked, done = asked }) => done - Math.max(asked, calm)));
    if (first === undefined && took > within) {
      return {
        verdict: "fail",
        message:
          `the slowest download finished ${Math.round(took)} ms after its request or the last ` +
          "fault",
        measured: took,
        limit: within,
        culprit: "download late",
      };
    }
    if (first === undefined) {
      const again = all.filter(({ attempts }) => attempts > 1).length;
      const resumed = all.filter(({ resumed = 0 }) => resumed > 0).length;
      const fetched = all.filter(({ already }) => !already).length;
      const requests = fetched < all.length ? ` for ${pluralize(all.length, "request")}` : "";
      return {
        verdict: "pass",
        message: `${pluralize(fetched, "file")} downloaded${requests}, ${again} retried, ` +
          `${resumed} resumed`,
        measured: all.length,
      };
    }
    const { peer, name, intact, failed = "still in progress" } = first;
    const what = intact === false
      ? "content differs from the shared file"
      : failed + describeRefusals(journal, peer, first.asked);
    return {
      verdict: "fail",
      message: `${damaged.length} corrupt, ${lost.length} of ${all.length} missing: ${name} on ` +
        `${peer}: ${what}`,
      measured: damaged.length + lost.length,
      culprit: intact === false ? "download damaged" : "download lost",
    };
  },
};

const supervisionCheck: Check = {
  name: "supervision",
  description: "no supervisor exceeds its restart limit",
  throughout: true,
  evaluate({ journal }) {
    const gaveUp = journal.filter(({ kind }) => kind === "supervisor.gave_up");
    const restarts = journal.filter(({ kind }) => kind === "supervisor.restart").length;
    const [first] = gaveUp;
    if (first === undefined) {
      return { verdict: "pass", message: pluralize(restarts, "restart"), measured: restarts };
    }
    return {
      verdict: "fail",
      message: `a supervisor gave up after more than ${
        pluralize(Number(first.data?.["intensity"]), "restart")
      }`,
      evidence: gaveUp.map(({ seq }) => seq),
      culprit: "supervision",
    };
  },
};

/** Checks a statistic of a single run against a threshold. */
const statisticCheck: Check = {
  name: "stat",
  description: "a statistic meets its threshold",
  evaluate: ({ stats, fired }, planned) =>
    evaluateStatistic([{ stats, fired }], planned, readClusterSamples),
};

/** Returns an inconclusive result if there are `unfired` workload actions, and no result otherwise. */
export function checkWorkFired(unfired: readonly PlannedWork[]): CheckResult[] {
  if (unfired.length === 0) return [];
  const why = unfired.map(({ id, work, when }) =>
    `${id} (${wordOfWork(work)}) never fired${describeMissingEvent(when)}`
  );
  return [{ check: WORK_FIRED, verdict: "inconclusive", message: why.join("; ") }];
}

export const CHECKS: ReadonlyMap<string, Check> = new Map(
  [
    ...electionChecks,
    agreedCheck,
    fileIndexCheck,
    downloadsCheck,
    answeredCheck,
    supervisionCheck,
    policyCheck,
    statisticCheck,
  ].map((
    check,
  ) => [check.name, check]),
);

/** Evaluates the listed checks, and adds a result for a failed policy and each broken invariant. */
export function evaluateChecks(observations: Observations): CheckResult[] {
  const { schedule } = observations;
  const findUnlistedFailures = (checks: readonly Check[]): CheckResult[] =>
    checks.filter(({ name }) => !isListed(schedule, name))
      .map(({ name }) => evaluateCheck(observations, { check: name }))
      .filter(({ verdict }) => verdict === "fail");
  return [
    ...findUnlistedFailures([policyCheck]),
    ...schedule.checks.map((planned) => evaluateCheck(observations, planned)),
    ...findUnlistedFailures(electionChecks).map((result) => excuseIfAllowed(result, schedule)),
  ];
}

/** Runs one check against the observations of a run. An unknown check name is inconclusive. */
function evaluateCheck(observations: Observations, planned: PlannedCheck): CheckResult {
  const check = CHECKS.get(planned.check);
  if (check === undefined) {
    const message = `unknown check; expected one of ${[...CHECKS.keys()].join(", ")}`;
    return { check: planned.check, verdict: "inconclusive", message };
  }
  return { check: formatCheckName(planned), ...check.evaluate(observations, planned) };
}
