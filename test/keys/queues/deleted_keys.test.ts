// A queue keeps the tickets of a deleted key, which must not start that key again.

import assert from "node:assert/strict";
import { costly } from "../../support/costly.ts";
import { named, openMailer, SETTINGS } from "./open_mailer.ts";

const JOBS = {
  "a waiting job": [{ delay: 5_000 }],
  "a running job": [{ ms: 60_000 }],
  "a failing job": [{ failures: 1, error: { retryAfter: 5_000 } }],
  "a backlog": named(30, { ms: 100 }),
};

for (const [where, setting] of Object.entries(SETTINGS)) {
  for (const [what, jobs] of Object.entries(JOBS)) {
    costly.testIf(where === "on replicas")(
      `a key ${where} that is deleted with ${what} does not start again`,
      async () => {
        await using app = await openMailer(setting, { concurrency: 2 });
        await app.ask.start(...jobs);
        await app.world.advance(500);
        await app.stored.delete("a");
        let starts = 0;
        app.world.system.on("actor.started", ({ name }) => name === "mailer/a" && starts++);
        assert.deepEqual(await app.countAfter(30_000), { waiting: 0, running: 0 });
        assert.equal(starts, 0);
        await app.ask.start({ name: "new", delay: 2_000 });
        assert.equal((await app.runsAfter(5_000)).at(-1), "new");
      },
    );
  }
}
