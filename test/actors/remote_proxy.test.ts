import assert from "node:assert/strict";
import { test } from "node:test";
import { releaseProxy, transferHandlers } from "comlink";
import { actor, createSystem } from "../../src/actor.ts";

const echo = actor(() => ({ echo: (value) => value }));

test("remote() gives each call its own reply while Math.random() is mocked", async (t) => {
  await using system = await createSystem();
  const remote = (await system.spawn(echo)).remote();
  const random = t.mock.method(Math, "random", () => 0.5);
  assert.deepEqual(await Promise.all([1, 2, 3].map((n) => remote.echo(n))), [1, 2, 3]);
  assert.equal(random.mock.callCount(), 0);
});

test("remote() ignores the application's transfer handlers", async (t) => {
  transferHandlers.set("date", {
    canHandle: (value) => value instanceof Date,
    serialize: (date) => [date.toISOString(), []],
    deserialize: (text) => new Date(text),
  });
  t.after(() => transferHandlers.delete("date"));
  await using system = await createSystem();
  const remote = (await system.spawn(echo)).remote();
  assert.deepEqual(await remote.echo(new Date(0)), new Date(0));
});

test("remote() supports bind(), and refuses an assignment and a call after its release", async () => {
  await using system = await createSystem();
  const remote = await (await system.spawn(echo)).remote();
  assert.equal(await remote.echo.bind(remote)(1), 1);
  assert.throws(() => (remote.echo = 1), /only methods can be called/);
  remote[releaseProxy]();
  assert.throws(() => remote.echo(1), /released/);
});
