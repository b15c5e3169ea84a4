// Runs under Jest, in whose `vm` context the objects that Node.js creates fail `instanceof`.
import { readFile } from "node:fs/promises";
import { resolve } from "node:path";
import { actor, createSystem, fromModule, transfer } from "troupe/actor";

const worker = fromModule(new URL("./worker.js", import.meta.url));
let system;
beforeEach(async () => void (system = await createSystem({ onCrash: false })));
afterEach(() => system.shutdown());

test("ctx.store() creates its file", async () => {
  const counter = await system.spawn(actor(async (ctx) => {
    const count = await ctx.store(resolve("data/count.json"), 0);
    return { add: () => count.set(count.value + 1), get: () => count.value };
  }));
  await counter.ask.add();
  expect(await counter.ask.get()).toBe(1);
});

test("an actor exits with the error of Node.js that it threw", async () => {
  const reader = await system.spawn(actor(() => ({ read: () => readFile("missing") })));
  const down = system.down(reader);
  reader.tell.read();
  expect((await down).reason.error.code).toBe("ENOENT");
});

test("values from a thread arrive intact, and can be sent again", async () => {
  const { ask } = await system.spawn(worker, undefined, { placement: "thread" });
  const greeter = await system.spawn(actor(() => ({ greet: () => "hello" })));
  const sent = { refs: new Map([["all", new Set([greeter])]]), date: new Date(1) };
  const { refs, date } = await ask.echo(await ask.echo(sent));
  expect(await [...refs.get("all")][0].ask.greet()).toBe("hello");
  expect(date).toEqual(sent.date);
  const bytes = await ask.echo(transfer(await ask.echo(new Uint8Array([7]))));
  expect([...bytes]).toEqual([7]);
});
