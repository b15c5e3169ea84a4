import assert from "node:assert/strict";
import { test } from "node:test";
import {
  addInterruption,
  findBackoff,
  isSuspect,
  judge,
  selectSuspects,
} from "../../../src/keys/keeper/blame/rule.ts";
import { keyedRandom } from "../../../src/actors/random.ts";
import { costly } from "../../support/costly.ts";

/**
 * Restarts a process until all work has ended. A piece of work ends, or ends its process if it is
 * `fatal`, after `ms`. Other causes end the process at the times in `kills`.
 */
function runProcesses(pieces, kills) {
  let open = pieces.map((piece) => ({ ...piece, count: 0, alone: 0, retryAt: 0, crowds: [] }));
  const failed = [];
  let [now, restarts] = [0, 0];
  while (open.length > 0) {
    assert.ok(restarts < 200, "the crashes never end");
    let running = open.filter((work) => !isSuspect(work)).map((work) => ({ work, time: now }));
    let waiting = open.filter(isSuspect).toSorted((a, b) => a.count - b.count)
      .map((work, serial) => ({ work, serial, time: work.retryAt }));
    const toSuspect = (entry) => ({ serial: 0, ...entry, count: Math.max(1, entry.work.count) });
    while (running.length + waiting.length > 0) {
      const { starting, retryAt } = selectSuspects(
        waiting.map(toSuspect),
        running.map(toSuspect),
        now,
      );
      const started = new Set(starting.map(({ work }) => work));
      const isAlone = started.size === 1 && running.length === 0;
      waiting = waiting.filter(({ work }) => !started.has(work));
      if (started.size > 0) {
        const fatal = [...started].filter((work) => judge(work, true) !== "run");
        failed.push(...fatal);
        open = open.filter((work) => !fatal.includes(work));
        running = [
          ...running.map((entry) => ({ ...entry, isAlone: false })),
          ...starting.filter(({ work }) => !fatal.includes(work))
            .map((entry) => ({ ...entry, time: now, isAlone })),
        ];
        continue;
      }
      const kill = kills.find((time) => time > now) ?? Infinity;
      now = Math.min(retryAt, kill, ...running.map(({ work, time }) => time + work.ms));
      const ended = new Set(running.filter(({ work, time }) => time + work.ms <= now));
      if (now === kill || [...ended].some(({ work }) => work.fatal)) {
        restarts++;
        for (const { work, isAlone = false } of running) {
          Object.assign(work, addInterruption(work, isAlone));
          work.retryAt = now + findBackoff(work, isAlone, 2_000);
          work.crowds.push(running.length);
        }
        break;
      }
      const done = new Set([...ended].map(({ work }) => work));
      open = open.filter((work) => !done.has(work));
      running = running.filter((entry) => !ended.has(entry));
    }
  }
  return { failed, restarts, ms: now };
}

const createJobs = (length, ms) => Array.from({ length }, () => ({ ms }));

test("fatal work is found, and no work fails unless it twice was the only suspect", () => {
  for (let seed = 1; seed <= costly.rounds(150); seed++) {
    const random = keyedRandom(seed);
    const below = (limit) => random.below(limit);
    const pieces = Array.from({ length: 1 + below(60) }, () => ({
      ms: 1 + below(10 ** (1 + below(6))),
      fatal: below(15) === 0,
    }));
    const kills = Array.from({ length: seed % 2 * below(8) }, () => below(200_000))
      .sort((a, b) => a - b);
    const { failed } = runProcesses(pieces, kills);
    const countFatal = (list) => list.filter(({ fatal }) => fatal).length;
    assert.equal(countFatal(failed), countFatal(pieces), `seed ${seed}`);
    for (const { crowds, fatal } of failed) {
      assert.ok(crowds.slice(2).filter((size) => size === 1).length >= 2, `seed ${seed}`);
      assert.ok(fatal || kills.length >= 2, `seed ${seed}`);
    }
  }
});

test("one fatal job among 1,000 fails after seven crashes", () => {
  for (const index of [0, 499, 1_000]) {
    const pieces = createJobs(1_000, 20_000).toSpliced(index, 0, { ms: 1_000, fatal: true });
    const { failed, restarts } = runProcesses(pieces, []);
    assert.deepEqual([failed.map(({ fatal }) => fatal), restarts], [[true], 7]);
  }
});

test("work resumes at once after one interruption, and in two groups after the second", () => {
  assert.equal(runProcesses(createJobs(100, 20_000), [5_000]).ms, 25_000);
  assert.equal(runProcesses(createJobs(100, 20_000), [5_000, 10_000]).ms, 52_000);
});

test("a group starts beside other work that does not end", () => {
  const running = [{ count: 1, serial: 0, time: 0 }];
  const waiting = [{ count: 2, serial: 0, time: 0 }];
  assert.deepEqual(selectSuspects(waiting, running, 1), { starting: [], retryAt: 30_000 });
  assert.deepEqual(selectSuspects(waiting, running, 30_000).starting, waiting);
});

test("only the backoff of a lone suspect exceeds 30 s, up to an hour", () => {
  const interruptions = { count: 50, alone: 40 };
  assert.equal(findBackoff(interruptions, false, 2_000), 30_000);
  assert.equal(findBackoff(interruptions, true, 2_000), 3_600_000);
});

test("work that cannot fail always runs again", () => {
  assert.equal(judge({ count: 50, alone: 40 }, false), "run");
});
