import assert from "node:assert/strict";
import { test } from "node:test";
import { actor } from "../../../../src/actors/mod.ts";
import { costly } from "../../../support/costly.ts";
import { Processes } from "../simulated_processes.ts";

const MINUTE = 60_000;

costly.test("a machine that disconnects gracefully is not dialed, even by a newcomer", async () => {
  using processes = new Processes();
  const seed = await processes.start("seed");
  const web = await processes.start("web", ["seed:1"]);
  await web.system.spawn(actor(() => ({})), undefined, { name: "chat.web" });
  const down = seed.system.down(await seed.system.registry.waitFor("chat.web"));
  await web.system.stop(web.gateway);
  assert.equal((await down).reason.kind, "noconnection");
  processes.dialed.length = 0;
  await processes.start("newcomer", ["seed:1"]);
  await processes.advance(MINUTE);
  assert.deepEqual(processes.dialed, ["seed:1"]);
});

costly.test("a crashed machine is forgotten within minutes, although machines keep joining", async () => {
  using processes = new Processes();
  const seed = await processes.start("seed");
  const crashed = await processes.start("crashed", ["seed:1"]);
  await processes.advance(1_000);
  processes.network.crash("crashed");
  await crashed.system.kill(crashed.gateway);
  for (let minute = 0; minute < 6; minute += 2) {
    await processes.start(`web-${minute}`, ["seed:1"]);
    await processes.advance(2 * MINUTE);
  }
  assert.ok(processes.dialed.includes("crashed:1"));
  processes.dialed.length = 0;
  await processes.advance(MINUTE / 2);
  assert.deepEqual(processes.dialed, []);
  const { cards } = await seed.gateway.ask.roster();
  assert.deepEqual(cards.map(({ name }) => name), ["seed", "web-0", "web-2", "web-4"]);
});

test("a process that takes the name of a departed machine is a full member", async () => {
  using processes = new Processes();
  const seed = await processes.start("seed");
  const first = await processes.start("web", ["seed:1"]);
  await processes.advance(1_000);
  await first.system.stop(first.gateway);
  await processes.start("web", ["seed:1"]);
  await processes.advance(5_000);
  processes.network.shield("seed");
  processes.network.reset("seed", "web");
  await processes.advance(5_000);
  assert.deepEqual(await seed.connected(), ["web"]);
});

test("every address of a join name is dialed, and the name is resolved again", async () => {
  using processes = new Processes();
  const { hostNames } = processes.network;
  const machines = [];
  for (const pair of [["a", "b"], ["c", "d"]]) {
    hostNames.set("app:1", pair.map((name) => `${name}:1`));
    for (const name of pair) machines.push(await processes.start(name, ["app:1"]));
    await processes.advance(2_000);
  }
  hostNames.set("app:1", ["a:1", "b:1", "c:1", "d:1", "e:1"]);
  const alone = await processes.start("e");
  await processes.advance(30_000);
  for (const machine of [...machines, alone]) assert.equal((await machine.connected()).length, 4);
  processes.dialed.length = 0;
  await processes.advance(30_000);
  assert.deepEqual(processes.dialed.filter((address) => address !== "app:1"), []);
});
