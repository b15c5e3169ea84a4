// Compares the lab's outages with a direct calculation, under random overlapping faults. The lab
// reads `fault.*` events as a stream. This calculation reads the result's list of faults instead,
// and works out the state of the cluster from scratch for each moment.
import assert from "node:assert/strict";
import { test } from "node:test";
import { keyedRandom } from "../../../src/actors/mod.ts";
import {
  type PlannedFault,
  type RunResult,
  runSchedule,
  type TraceLine,
} from "../../../src/lab.ts";
import { budget } from "../../support/budget.ts";
import { scheduleOf } from "../run/support.ts";

const UNTIL = 3_000;

const FAULTS: readonly Pick<PlannedFault, "verb" | "with">[] = [
  { verb: "crash" },
  { verb: "pause" },
  { verb: "partition", with: { shape: "isolate" } },
  { verb: "partition", with: { shape: "halves" } },
  { verb: "partition", with: { shape: "one-way" } },
  { verb: "partition", with: { shape: "bridge" } },
  { verb: "link", with: { loss: 0.5, both: true } },
  { verb: "link", with: { blocked: true, to: "minority" } },
];

function randomSchedule(seed: number) {
  const random = keyedRandom(`outages ${seed}`);
  const pick = <T>(list: readonly T[]): T => list[random.below(list.length)]!;
  const faults = Array.from({ length: 7 }, (_, i): PlannedFault => ({
    id: `f${i}`,
    when: { at: 1 + random.below(UNTIL - 2) },
    who: pick(["tracker", "tracker", "follower", "minority"]),
    for: pick([15, 120, 400, 1_200]),
    ...pick(FAULTS),
  }));
  return scheduleOf({ cluster: { peers: pick([3, 4, 5]) }, faults, until: UNTIL });
}

/** The end of a lease is reported afterwards. */
function happenedAt({ t, data }: TraceLine): number {
  return t - Number(data?.["lapsed"] ?? 0);
}

/** The state of the cluster just after the time `t`. */
function stateAt(t: number, { fired }: RunResult, lines: readonly TraceLine[]) {
  const peers = [...new Set(lines.flatMap(({ peer }) => peer ?? []))];
  const lastOf = (peer: string, ...kinds: string[]) =>
    lines.findLast((line) => line.t <= t && line.peer === peer && kinds.includes(line.kind));
  const begun = fired.filter(({ at, failed }) => at <= t && failed === undefined);
  const active = begun.filter(({ undoneAt = Infinity }) => t < undoneAt);
  const startedAt = (peer: string): number => lastOf(peer, "peer.up")!.t;
  // A pause ends with its thread, and a crash lasts until the next start.
  const isStopped = (peer: string): boolean =>
    [
      ...begun.filter(({ verb }) => verb === "crash"),
      ...active.filter(({ verb }) => verb === "pause"),
    ]
      .some(({ at, peers }) => peers.includes(peer) && at >= startedAt(peer));
  const isBlocked = (from: string, to: string): boolean =>
    active.some(({ peers, with: { cuts = [], blocked, to: receivers } }) =>
      blocked
        ? peers.includes(from) && (receivers as string[]).includes(to)
        : (cuts as [string, string[]][]).some(([one, rest]) => one === from && rest.includes(to))
    );
  const following = (peer: string): string => {
    const { data, epoch } = lastOf(peer, "peer.role", "peer.up")!;
    return `${data?.["tracker"]} ${epoch}`;
  };
  for (const leader of peers.filter((peer) => !isStopped(peer))) {
    const { epoch, role } = lastOf(leader, "peer.role", "peer.up")!;
    const own = lines.filter((line) => line.peer === leader && line.epoch === epoch);
    const has = (kind: string) => own.some((line) => line.kind === kind);
    if (role !== "tracker" || (has("election.stepdown") && !has("election.lease_gained"))) {
      continue;
    }
    const reached = peers.filter((peer) =>
      peer === leader || !(isStopped(peer) || isBlocked(leader, peer) || isBlocked(peer, leader))
    );
    const followers = reached.filter((peer) => following(peer) === following(leader));
    if (2 * followers.length > peers.length) {
      const count = (kind: string) =>
        own.filter((line) => line.kind === kind && happenedAt(line) <= t).length;
      // The wait for the lease of a tracker that won before time 0 does not count.
      const isFirst = own.some(({ kind, t }) => kind === "election.win" && t <= 0);
      const leases = Math.max(count("election.lease_gained"), isFirst ? 1 : 0);
      const hasLease = leases > count("election.served");
      return { t, epoch, isAgreed: followers.length === reached.length, hasLease };
    }
  }
  return { t, epoch: undefined, isAgreed: false, hasLease: false };
}

/** The result rounds the time of an undo to about a microsecond. */
function assertClose(actual: number, expected: number, message: string): void {
  assert.ok(Math.abs(actual - expected) < 0.01, `${message}: ${actual}, expected ${expected}`);
}

test("outages match a direct calculation from the trace, and every win is accounted for", async () => {
  const seen = { finished: 0, unfinished: 0, spurious: 0 };
  for (let seed = 1; seed <= budget(16, 400); seed++) {
    const lines: TraceLine[] = [];
    const result = await runSchedule(randomSchedule(seed), {
      seed,
      mode: "sim",
      onLine: (line) =>
        /^(peer\.|lab\.|election\.(win|lease|served|stepdown))/.test(line.kind) && lines.push(line),
    });
    lines.sort((a, b) => a.t - b.t);
    const { stats: { failovers, spurious, unavailable, samples }, fired, undone, ms } = result;
    const changes = lines.flatMap((line) => [line.t, happenedAt(line)]).sort((a, b) => a - b);
    const times = new Set([0, ...changes.filter((t) => t > 0), ms]);
    const states = [...times].map((t) => stateAt(t, result, lines));

    const healedAt = undone.length > 0 ? UNTIL : ms;
    const measured = states.filter(({ t }) => t < healedAt);
    const gaps = measured.map(({ t, hasLease }, i) =>
      hasLease ? 0 : (measured[i + 1]?.t ?? healedAt) - t
    );
    assertClose(unavailable, gaps.reduce((sum, gap) => sum + gap), `seed ${seed}, unavailable`);

    // Each fault that permanently ends a tracker's service starts a failover.
    const agreedAfter = (time: number): number =>
      states.find(({ t, isAgreed }) => t > time && isAgreed)?.t ?? Infinity;
    const bounds = samples!["failover"]!.unfinished;
    const starts = [...failovers.map(({ at }) => at), ...bounds.map((bound) => healedAt - bound)];
    const isFaultTime = (time: number): boolean => fired.some(({ at }) => at === time);
    for (const [i, { t, epoch }] of states.entries()) {
      const lost = states[i - 1]?.epoch;
      const resumes = states.slice(i).some((later) => later.epoch === lost && later.t < healedAt);
      if (lost === undefined || epoch === lost || resumes || !isFaultTime(t)) continue;
      assert.ok(starts.includes(t), `seed ${seed}: no failover starts at ${t}`);
    }

    // Each failover starts at a fault, and lasts until the peers agree on a later tracker.
    const periods = starts.map((at, i) => {
      assert.ok(isFaultTime(at), `seed ${seed}: no fault at ${at}`);
      assert.equal(states.find(({ t }) => t === at)!.epoch, undefined, `seed ${seed}, at ${at}`);
      const lost = states.findLast(({ t, epoch }) => t < at && epoch !== undefined)!.epoch;
      const replacedAt = states.find(({ t, epoch = lost }) => t > at && epoch !== lost)?.t ?? ms;
      const agreedAt = agreedAfter(replacedAt - 1e-9);
      if (i >= failovers.length) assert.ok(agreedAt >= healedAt, `seed ${seed}: ${at} finished`);
      else {
        assert.ok(agreedAt < healedAt, `seed ${seed}: ${at} did not finish`);
        assertClose(failovers[i]!.all, agreedAt - at, `seed ${seed}, failover at ${at}`);
      }
      return { at, replacedAt };
    });

    // A win belongs to a failover, or is spurious, or was too late to replace the serving tracker.
    const lastOutageEnd = states.slice(measured.length - 1).find(({ epoch }) => epoch)?.t ?? ms;
    const unexplained = lines.filter(({ kind, t, epoch }) =>
      kind === "election.win" && t >= 0 && t <= lastOutageEnd &&
      !periods.some(({ at, replacedAt }) => at <= t && t <= replacedAt) &&
      !(states.find((state) => state.t === t)!.epoch! > epoch!)
    );
    assert.equal(spurious, unexplained.length, `seed ${seed}, spurious`);
    seen.finished += failovers.length;
    seen.unfinished += bounds.length;
    seen.spurious += spurious;
  }
  assert.ok(Object.values(seen).every((count) => count > 0), JSON.stringify(seen));
});
