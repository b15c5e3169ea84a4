import assert from "node:assert/strict";
import { actor, keyed, sqliteStorage, supervisor } from "../../../src/mod.ts";
import { simulate } from "../../../src/testing.ts";
import { costly } from "../../support/costly.ts";

const KEYS = 6;
const DOCUMENTED_DELAYS = [1_000, 2_000, 4_000, 8_000, 16_000, 32_000, 60_000, 60_000];

for (const kind of ["alarm", "message"]) {
  costly.testIf(kind === "message")(
    `the retries of ${kind}s that fail together spread out within the documented delays`,
    async () => {
      const attempts = Array.from({ length: KEYS }, () => []);
      const start = actor(async (ctx, key) => {
        const state = await ctx.state(0);
        const fail = () => {
          if (attempts[key].push(ctx.clock.now()) <= DOCUMENTED_DELAYS.length) {
            throw new Error("429 Too Many Requests");
          }
        };
        ctx.onAlarm(fail);
        return {
          fail,
          alarm: () => state.set(1, { alarm: ctx.clock.wall() }),
          message: () => ctx.registry.via(users, key).send.fail(),
        };
      });
      const users = keyed({ name: "user", start, storage: sqliteStorage(":memory:") });
      await using world = await simulate({
        seed: 1,
        root: supervisor({}, [users]),
        onCrash: false,
      });
      await Promise.all(attempts.map((_, key) => world.registry.via(users, `${key}`).ask[kind]()));
      await world.advance(190_000);

      for (const [n, documented] of DOCUMENTED_DELAYS.entries()) {
        const delays = attempts.map((times) => times[n + 1] - times[n]);
        const [shortest, longest] = [Math.min(...delays), Math.max(...delays)];
        // The key also restarts and saves between two attempts.
        assert.ok(longest < documented + 50, `${delays}`);
        assert.ok(shortest >= Math.max(1_000, 0.75 * documented) - 1, `${delays}`);
        if (n > 0) assert.ok(longest - shortest > 0.05 * documented, `${delays}`);
      }
    },
  );
}
