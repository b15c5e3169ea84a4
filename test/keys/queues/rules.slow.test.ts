import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { named, openMailer, SETTINGS } from "./open_mailer.ts";
import { testRules } from "./rules.ts";
import { budget } from "../../support/budget.ts";

describe("a queue on threads", () => testRules("on threads"));
describe("a queue on replicas", () => testRules("on replicas"));

const CHANGES = [
  ["gained a queue", { queue: null }, { queue: "mail", concurrency: 1 }],
  ["lost its queue", { concurrency: 1 }, { queue: null }],
  ["changed its queue", { queue: "spare", concurrency: 1 }, { queue: "mail" }],
  ["become ordered", { concurrency: Infinity }, { concurrency: 1 }],
];

const settings = Object.entries(SETTINGS);
for (const [turn, [where, setting]] of settings.entries()) {
  const open = (...options) => openMailer(setting, ...options);

  describe(`a queue with a backlog ${where}`, () => {
    it("runs the long jobs of more keys than maxActive allows", async () => {
      await using app = await openMailer(() => ({ ...setting(), maxActive: 8 }));
      await app.control.pause();
      for (const { name } of named(10)) await app.keyOf(`${name}`).ask.start({ name, ms: 15_000 });
      await app.control.resume();
      assert.equal((await app.runsAfter(200_000)).length, 10);
    });

    // With the small budget, each change runs in one setting.
    const share = CHANGES.filter((_, index) => index % settings.length === turn);
    for (const [change, before, after] of budget(share, CHANGES)) {
      it(`runs the stored jobs of a definition that has ${change}, in order`, async () => {
        const options = { ...before };
        await using app = await open({}, options);
        const jobs = named(130, { delay: 10_000 }).map((job) => ({ ...job, id: job.name }));
        await app.ask.start(...jobs);
        await app.world.advance(1_000);
        Object.assign(options, after);
        assert.equal(await app.ask.cancel(129), true);
        if (after.queue !== null) await app.control.pause();
        assert.equal((await app.runsAfter(30_000)).length, after.queue === null ? 129 : 0);
        await app.control.resume();
        assert.deepEqual(await app.runsAfter(60_000), named(129).map(({ name }) => name));
        assert.deepEqual(await app.countAfter(0), { waiting: 0, running: 0 });
      });
    }
  });
}
