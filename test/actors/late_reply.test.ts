import assert from "node:assert/strict";
import { test } from "node:test";
import { actor } from "../../src/mod.ts";
import { simulate } from "../../src/testing.ts";

test("ask.late_reply names an actor that replies late on its caller's thread", async () => {
  await using world = await simulate({ seed: 1 });
  const ref = await world.system.spawn(actor((ctx) => ({ report: () => ctx.sleep(300) })));
  await assert.rejects(ref.with({ timeout: 50 }).ask.report(), { code: "timeout" });
  const { data } = await world.event("ask.late_reply");
  assert.deepEqual([data.to, data.method], [ref.id, "report"]);
});
