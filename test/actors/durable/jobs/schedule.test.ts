import assert from "node:assert/strict";
import { test } from "node:test";
import {
  addWaiting,
  beginDueJobs,
  countCandidates,
  createQueue,
  findWakeTime,
  removeWaiting,
  toPosition,
} from "../../../../src/actors/durable/jobs/schedule.ts";
import fc from "../../../support/fast_check.ts";

const step = fc.tuple(fc.constantFrom("start", "start", "cancel", "end", "wait"), fc.nat(20));

test("jobs begin as in a model that sorts all of them", () => {
  fc.assert(
    fc.property(
      fc.integer({ min: 1, max: 3 }),
      fc.array(step, { size: "large" }),
      (concurrency, steps) => {
        let now = 250;
        let queue = createQueue("job");
        const table = new Map();
        const model = { waiting: [], begun: [] };
        for (const [index, [kind, n]] of steps.entries()) {
          if (kind === "wait") now += n;
          if (kind === "start") {
            const due = now + Math.max(0, n - 10);
            const position = toPosition(due, index);
            model.waiting.push({ index, due });
            table.set(index, { position, idempotencyKey: index });
            queue = addWaiting(queue, position);
          }
          if (kind === "cancel" && model.waiting.length > 0) {
            table.delete(model.waiting.splice(n % model.waiting.length, 1)[0].index);
            queue = removeWaiting(queue);
          }
          if (kind === "end" && model.begun.length > 0) {
            const [ended] = model.begun.splice(n % model.begun.length, 1);
            queue = { ...queue, begun: queue.begun.filter((job) => job.idempotencyKey !== ended) };
          }

          model.waiting.sort((a, b) => a.due - b.due || a.index - b.index);
          while (model.begun.length < concurrency && model.waiting[0]?.due <= now) {
            model.begun.push(model.waiting.shift().index);
          }

          const candidates = [...table.values()].filter(({ position }) => position >= queue.next)
            .sort((a, b) => a.position < b.position ? -1 : 1)
            .slice(0, countCandidates(queue, concurrency));
          queue = beginDueJobs(queue, candidates, concurrency, now);
          for (const { idempotencyKey } of queue.begun) table.delete(idempotencyKey);

          assert.deepEqual(queue.begun.map((job) => job.idempotencyKey), model.begun);
          assert.equal(queue.waiting, model.waiting.length);
          const wake = findWakeTime(queue, concurrency);
          if (model.begun.length > 0) assert.ok(wake <= now);
          else assert.equal(wake, model.waiting[0]?.due ?? Infinity);
        }
      },
    ),
  );
});
