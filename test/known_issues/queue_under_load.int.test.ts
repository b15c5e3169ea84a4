import assert from "node:assert/strict";
import { actor, createSystem, jobQueue, keyed, sqliteStorage, supervisor } from "../../src/mod.ts";
import { knownIssue } from "../support/known_issue.ts";

const CALLERS = 40;
const CALLS = 30;

knownIssue(
  "Queued jobs fall behind on a saturated thread",
  { failsWith: /jobs finished/ },
  async () => {
    const storage = sqliteStorage(":memory:");
    const queue = jobQueue({ name: "mail", storage, concurrency: 4 });
    let finished = 0;
    const start = actor((ctx) => {
      const job = ctx.job("notify", {
        queue,
        concurrency: Infinity,
        run() {},
        done: () => void finished++,
      });
      return { notify: () => job.start(null) };
    });
    const users = keyed({ name: "user", start, storage });
    await using system = await createSystem({ root: supervisor({}, [queue, users]) });
    await Promise.all(Array.from({ length: CALLERS }, async (_, id) => {
      const { ask } = system.registry.via(users, `${id}`).with({ timeout: 60_000 });
      for (let call = 0; call < CALLS; call++) await ask.notify();
    }));
    const started = CALLERS * CALLS;
    assert.ok(finished >= started / 2, `${finished} of ${started} jobs finished during the load`);
  },
);
