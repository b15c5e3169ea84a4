import assert from "node:assert/strict";
import { test } from "node:test";
import { actor, connectMachines, createSystem, fromModule, refuse } from "../../../src/mod.ts";
import { moduleUrl } from "../../../src/actors/runtime/mod.ts";
import {
  MACHINE_NAME_PATTERN,
  uniqueMachineName,
} from "../../../src/distributed/net/network_args.ts";
import { eventually } from "../../support/eventually.ts";
import { Line } from "../../support/line.ts";
import { assertNamesCaller } from "../../support/stacks.ts";
import { HAS_BLOCKED, MAY_CONTINUE } from "./blocked_sender.ts";

const common = {
  passphrase: "only for this test",
  share: { prefix: "chat.", methods: ["say"] },
  listen: "127.0.0.1:0",
};
const chat = actor(() => ({ say: (text: string) => `heard ${text}` }));
type Chat = { say(text: string): string };

test("machines with default names and local placement call each other without a thread", async () => {
  await using north = await createSystem();
  await using south = await createSystem();
  await using first = await connectMachines(north, { ...common, placement: "local" });
  const join = first.place.addresses;
  await using second = await connectMachines(south, { ...common, placement: "local", join });
  assert.deepEqual((await first.machines()).map(({ name }) => name), [second.machine]);
  const name = `chat.${first.machine}`;
  const original = await north.spawn(chat, undefined, { name });
  const proxy = await south.registry.waitFor<Chat>(name, { timeout: 60_000 });
  assert.equal(await proxy.ask.say("hello"), "heard hello");
  assert.equal(proxy.node, (await south.spawn(chat, undefined)).node);
  const down = south.down(proxy);
  await north.kill(original);
  assert.equal((await down).reason.kind, "killed");
});

test("the stack of an error from another machine names the awaiting functions", async () => {
  await using north = await createSystem();
  await using south = await createSystem();
  await using first = await connectMachines(north, { ...common, placement: "local" });
  const join = first.place.addresses;
  await using _second = await connectMachines(south, { ...common, placement: "local", join });
  const name = `chat.${first.machine}`;
  await north.spawn(actor(() => ({ say: () => refuse("muted") })), undefined, { name });
  await south.registry.waitFor(name, { timeout: 60_000 });
  const stack = await assertNamesCaller("refused", () => south.registry.via(name).ask.say());
  assert.match(stack, /^RefusedError: muted\n/);
});

test("a reply of 250 KB over an idle connection needs no confirmation from the caller", async () => {
  await using north = await createSystem();
  await using south = await createSystem();
  const options = { ...common, placement: "local" } as const;
  await using first = await connectMachines(north, options);
  using line = await Line.open(first.place.addresses[0]!, { bytesPerSecond: 1e8, roundTripMs: 2 });
  await using _second = await connectMachines(south, { ...options, join: [line.address] });
  const say = (): string => {
    line.toServer.cut();
    return "x".repeat(250_000);
  };
  const name = `chat.${first.machine}`;
  await north.spawn(actor(() => ({ say })), undefined, { name });
  const proxy = await south.registry.waitFor<Chat>(name, { timeout: 60_000 });
  assert.equal((await proxy.with({ timeout: 60_000 }).ask.say("")).length, 250_000);
  line[Symbol.dispose]();
});

test("connectMachines() rejects an unknown placement", async () => {
  await using system = await createSystem();
  await assert.rejects(connectMachines(system, { ...common, placement: "main" as never }), {
    code: "invalid_option",
    message: /"thread" or "local"/,
  });
});

test("uniqueMachineName() returns a new valid name for any host name", () => {
  for (const host of ["Web_1.example.org", "a".repeat(100), "", "-", "büro"]) {
    assert.match(uniqueMachineName(host), MACHINE_NAME_PATTERN);
    assert.notEqual(uniqueMachineName(host), uniqueMachineName(host));
  }
});

for (const placement of ["thread", "local"] as const) {
  test(`a disconnect delivers the tells that wait for backpressure (${placement})`, async () => {
    await using north = await createSystem();
    await using south = await createSystem();
    let heard = 0;
    const counter = actor(() => ({ say: () => void heard++, count: () => heard }));
    const original = await north.spawn(counter, undefined, { name: "chat.north" });
    await using first = await connectMachines(north, {
      ...common,
      machine: "north",
      placement: "local",
    });
    const second = await connectMachines(south, {
      ...common,
      placement,
      join: first.place.addresses,
    });
    const proxy = await south.registry.waitFor<Chat>("chat.north", { timeout: 60_000 });
    // A busy computer may need longer than the limit, and the rest must then be reported.
    let reported = 0;
    south.on("tell.undelivered", ({ data }) => void (reported += data.count));
    for (let i = 0; i < 6_000; i++) proxy.tell.say("line");
    await second[Symbol.asyncDispose]();
    await eventually("all tells", async () => await original.ask.count() + reported >= 6_000);
  });
}

test("a disconnect delivers the tells that their sender's reply has overtaken", async () => {
  await using north = await createSystem();
  await using south = await createSystem();
  let heard = 0;
  await north.spawn(actor(() => ({ say: () => void heard++ })), undefined, { name: "chat.north" });
  const options = { ...common, machine: "north", placement: "local" } as const;
  await using first = await connectMachines(north, options);
  const second = await connectMachines(south, { ...common, join: first.place.addresses });
  const definition = fromModule(moduleUrl("./late_sender.ts", import.meta.url));
  const sender = await south.spawn(definition, undefined, {
    placement: "thread",
    startTimeout: 60_000,
  });
  // The reply leaves early only if the thread is idle, and no longer starting.
  await sender.ask.ping();
  await sender.ask.send(300);
  await second[Symbol.asyncDispose]();
  await eventually("all tells", () => heard === 300);
});

for (const placement of ["thread", "local"] as const) {
  test(`a blocked thread warns of the tells that have missed a disconnect (${placement})`, async () => {
    const reports: string[] = [];
    await using north = await createSystem();
    await using south = await createSystem({ onCrash: (report) => void reports.push(report) });
    let [heard, reported] = [0, 0];
    const log = actor(() => ({ say: () => void heard++ }));
    await north.spawn(log, undefined, { name: "chat.north" });
    const options = { ...common, machine: "north", placement: "local" } as const;
    await using first = await connectMachines(north, options);
    const join = first.place.addresses;
    const second = await connectMachines(south, { ...common, placement, join });
    south.on("tell.undelivered", ({ data }) => void (reported += data.count));
    const definition = fromModule(moduleUrl("./blocked_sender.ts", import.meta.url));
    const sender = await south.spawn(definition, undefined, {
      placement: "thread",
      startTimeout: 60_000,
    });
    await sender.ask.greet();

    const flags = new Int32Array(new SharedArrayBuffer(8));
    sender.tell.sendAndBlock(20, flags);
    await eventually("a blocked thread", () => Atomics.load(flags, HAS_BLOCKED) === 1);
    await second[Symbol.asyncDispose]();
    Atomics.store(flags, MAY_CONTINUE, 1);
    Atomics.notify(flags, MAY_CONTINUE);

    await eventually("a warning", () => reported > 0);
    assert.equal(heard + reported, 21);
    assert.match(reports.join("\n"), /tells to the machine "north" may not have arrived/);
  });
}

// The main thread may be busy by the time that the gateway asks for them.
test("a disconnect sends the main thread's held tells without the gateway's request", async () => {
  await using north = await createSystem();
  await using south = await createSystem({ faults: true });
  let heard = 0;
  const log = actor(() => ({ say: (text: string) => void (heard += Number(text === "line")) }));
  await north.spawn(log, undefined, { name: "chat.north" });
  const options = { ...common, machine: "north", placement: "local" } as const;
  await using first = await connectMachines(north, options);
  const second = await connectMachines(south, { ...common, join: first.place.addresses });
  const proxy = await south.registry.waitFor<Chat>("chat.north", { timeout: 60_000 });
  await using pause = south.faults.pause(proxy);
  await assert.rejects(proxy.with({ timeout: 100 }).ask.say("probe"), { code: "timeout" });
  for (let i = 0; i < 300; i++) proxy.tell.say("line");
  const sent = proxy.with({ timeout: 5_000 }).ready();
  const disconnected = second[Symbol.asyncDispose]();
  await sent;
  await pause.undo();
  await disconnected;
  await eventually("all tells", () => heard === 300);
});
