import assert from "node:assert/strict";
import { test } from "node:test";
import { actor } from "../../../src/actor.ts";
import { simulate } from "../../../src/testing.ts";

const named = actor((_ctx, name) => ({ who: () => name }));

test("a ref's method keeps its identity and its actor, however many names are in use", async () => {
  await using world = await simulate();
  const [ada, bo] = [await world.system.spawn(named, "ada"), await world.system.spawn(named, "bo")];
  const { who } = ada.ask;
  for (let i = 0; i < 1_500; i++) assert.equal(typeof bo.ask[`method${i}`], "function");
  assert.equal(ada.ask.who, who);
  assert.deepEqual([await who(), await bo.ask.who()], ["ada", "bo"]);
});

test("a test can replace or wrap the methods of one ref", async () => {
  await using world = await simulate();
  const [ada, bo] = [await world.system.spawn(named, "ada"), await world.system.spawn(named, "bo")];
  ada.ask.who = () => "mock";
  const wrapped = new Proxy(bo.ask, {
    get: (...access) => async () => (await Reflect.get(...access)()).toUpperCase(),
  });
  assert.deepEqual([ada.ask.who(), await wrapped.who()], ["mock", "BO"]);
});

test("a ref sends the names of Object's methods, but not those that await looks for", async () => {
  await using world = await simulate();
  const ref = await world.system.spawn(actor(() => ({ constructor: () => 1, valueOf: () => 2 })));
  assert.deepEqual([await ref.ask.constructor(), await ref.ask.valueOf()], [1, 2]);
  assert.deepEqual([ref.ask.then, ref.tell.toJSON], [undefined, undefined]);
});
