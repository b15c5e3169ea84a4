import assert from "node:assert/strict";
import { test } from "node:test";
import { findWakeTime, toPosition } from "../../../src/keys/jobs/schedule.ts";
import {
  addWaiting,
  countPageJobs,
  createWaiting,
  mustAdvance,
  needsPage,
  removeWaiting,
  setPage,
  takeDueJobs,
} from "../../../src/keys/jobs/waiting_jobs.ts";
import { costly } from "../../support/costly.ts";
import fc from "../../support/fast_check.ts";

const kinds = fc.constantFrom("start", "start", "start", "cancel", "end", "wait", "forget");
const step = fc.tuple(kinds, fc.nat(20));
/** A page has room for three such records. */
const LARGE_RECORD = "x".repeat(80_000);

test("jobs begin as in a model that sorts all of them", async () => {
  await fc.assert(
    fc.property(
      fc.integer({ min: 1, max: 5 }),
      fc.constantFrom("{}", LARGE_RECORD),
      fc.array(step, { size: "large" }),
      (concurrency, record, steps) => {
        let now = 250;
        let waiting = createWaiting(0, null);
        const begun = [];
        const table = new Map();
        const model = { waiting: [], begun: [] };
        for (const [index, [kind, n]] of steps.entries()) {
          if (kind === "wait") now += n;
          if (kind === "forget") waiting = createWaiting(waiting.count, waiting.next);
          if (kind === "start") {
            const due = now + Math.max(0, n - 10);
            model.waiting.push({ index, due });
            table.set(index, { position: toPosition(due, index), idempotencyKey: index, record });
            waiting = addWaiting(waiting, table.get(index), concurrency);
          }
          if (kind === "cancel" && model.waiting.length > 0) {
            const [cancelled] = model.waiting.splice(n % model.waiting.length, 1);
            waiting = removeWaiting(waiting, table.get(cancelled.index).position);
            table.delete(cancelled.index);
          }
          if (kind === "end" && begun.length > 0) {
            for (const list of [model.begun, begun]) list.splice(n % list.length, 1);
          }

          model.waiting.sort((a, b) => a.due - b.due || a.index - b.index);
          while (model.begun.length < concurrency && model.waiting[0]?.due <= now) {
            model.begun.push(model.waiting.shift().index);
          }

          while (mustAdvance(waiting, concurrency - begun.length, now)) {
            if (needsPage(waiting)) {
              const first = [...table.values()].filter(({ position }) => position >= waiting.next)
                .sort((a, b) => a.position < b.position ? -1 : 1)
                .slice(0, countPageJobs(waiting.recordSize, concurrency));
              waiting = setPage(waiting, first, concurrency);
            }
            const { taken, rest } = takeDueJobs(waiting, concurrency - begun.length, now);
            waiting = rest;
            for (const { idempotencyKey } of taken) {
              begun.push({ idempotencyKey, at: now });
              table.delete(idempotencyKey);
            }
          }

          assert.deepEqual(begun.map((job) => job.idempotencyKey), model.begun);
          assert.equal(waiting.count, model.waiting.length);
          assert.equal(waiting.next, table.get(model.waiting[0]?.index)?.position ?? null);
          if (record === LARGE_RECORD) assert.ok(waiting.page.length <= 3);
          const wake = findWakeTime({ next: waiting.next, begun }, concurrency);
          if (model.begun.length > 0) assert.ok(wake <= now);
          else assert.equal(wake, model.waiting[0]?.due ?? Infinity);
        }
      },
    ),
    { numRuns: costly.rounds(100) },
  );
});
