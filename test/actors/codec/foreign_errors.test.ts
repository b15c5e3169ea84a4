import assert from "node:assert/strict";
import { test } from "node:test";
import { runInNewContext } from "node:vm";
import { actor, createSystem } from "../../../src/actor.ts";

test("an error from another vm context keeps its class, message and code in a message", async () => {
  await using system = await createSystem({ runtime: "simulation" });
  const echo = await system.spawn(actor(() => ({ echo: (value: unknown) => value })));
  const foreign = runInNewContext('Object.assign(new RangeError("too far"), { code: "far" })');
  const error = await echo.ask.echo(foreign);
  assert.ok(error instanceof RangeError);
  assert.deepEqual([error.message, { ...error }], ["too far", { code: "far" }]);
});
