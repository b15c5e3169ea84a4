import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import * as troupe from "../../src/mod.ts";
import { simulate } from "../../src/testing.ts";
import { root } from "../root.ts";

test("the manual's HTTP statuses distinguish a client's mistakes from the service's", async () => {
  const guide = readFileSync(`${root()}/examples/service/README.md`, "utf8");
  const [, body] = /^function toResponse.*\n([^]*?)^\}/m.exec(guide)!;
  const scope = { ...troupe, console: { error() {} } };
  const toResponse = new Function(...Object.keys(scope), "error", body).bind(
    null,
    ...Object.values(scope),
  );
  const { actor, keyed, refuse, sqliteStorage, supervisor } = troupe;
  const start = actor(() => ({ buy: () => refuse("Sold out") }));
  const shops = keyed({ name: "shop", start, storage: sqliteStorage(":memory:") });
  await using world = await simulate({ seed: 1, root: supervisor({}, [shops]) });
  async function statusOf(key, idempotencyKey, method) {
    try {
      await world.registry.via(shops, key).with({ idempotencyKey }).ask[method]();
    } catch (error) {
      return toResponse(error).status;
    }
  }
  const overlong = "x".repeat(1_000);
  assert.equal(await statusOf("a", "1", "buy"), 409);
  assert.equal(await statusOf(overlong, "2", "buy"), 400);
  assert.equal(await statusOf("a", overlong, "buy"), 400);
  assert.equal(await statusOf("a", "3", "misspelled"), 500);
});
