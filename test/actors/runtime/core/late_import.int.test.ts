import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { test } from "node:test";

test("work does not inherit the request during which troupe was first imported", async () => {
  const user = new AsyncLocalStorage();
  const { actor, child, createSystem, supervisor } = await user.run(
    "ada",
    () => import("../../../../src/actor.ts"),
  );
  const seen = [];
  const start = actor(() => (seen.push(user.getStore()), {}));
  await using _system = await createSystem({ root: supervisor({}, [child({ id: "a", start })]) });
  assert.deepEqual(seen, [undefined]);
});
