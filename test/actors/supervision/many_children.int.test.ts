import assert from "node:assert/strict";
import { it } from "node:test";
import { countCleanups } from "./many_children.ts";

it("the shutdown time of an idle child begins with its cleanup", async () => {
  assert.equal(await countCleanups(200, "local"), 200);
});
