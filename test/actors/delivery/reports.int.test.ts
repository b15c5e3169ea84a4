// The dead letters that a program with default settings prints.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { actor, child, createSystem, singleton, supervisor } from "../../../src/mod.ts";

const mailer = actor((ctx) => ({
  send() {},
  loop: () => ctx.self.tell.loop(),
}));

async function start(options = {}) {
  const reports = [];
  const root = supervisor({}, [child({ id: "mailer", name: "mailer", start: mailer })]);
  const system = await createSystem({ root, onCrash: (text) => reports.push(text), ...options });
  /** Resolves when the earlier tells to `name` have been dropped. */
  const settle = (name) => system.registry.via(name).ask.send().catch(() => {});
  return { system, reports, settle, [Symbol.asyncDispose]: () => system.shutdown() };
}

describe("a dead letter", () => {
  it("is printed once for each receiver and method, with the name", async () => {
    await using t = await start();
    const { tell } = t.system.registry.via("mailr");
    for (const method of ["send", "send", "forward", "send"]) tell[method]();
    await t.settle("mailr");
    assert.equal(t.reports.length, 2);
    assert.match(t.reports[0], /^The tell "send" to "mailr" was dropped, because no actor has/);
  });

  it("is printed at most ten times in a system", async () => {
    await using t = await start();
    const ref = await t.system.spawn(mailer);
    await t.system.stop(ref);
    for (let i = 0; i < 30; i++) ref.tell[`m${i}`]();
    assert.equal(t.reports.length, 10);
    assert.match(t.reports[0], /the actor has exited.*registry\.via/);
  });

  it("is not printed while the program listens for dead letters", async () => {
    await using t = await start();
    const listener = t.system.on("deadletter", () => {});
    t.system.registry.via("first").tell.send();
    await t.settle("first");
    listener[Symbol.dispose]();
    t.system.registry.via("second").tell.send();
    await t.settle("second");
    assert.deepEqual(t.reports.map((text) => /first|second/.exec(text)[0]), ["second"]);
  });

  it("is not printed for an actor's own loop, a mailbox's limit or a shutdown", async () => {
    const t = await start();
    const looping = await t.system.spawn(mailer);
    await looping.ask.loop();
    await t.system.stop(looping);
    const limited = await t.system.spawn(mailer, undefined, { mailbox: { capacity: 1 } });
    for (let i = 0; i < 3; i++) limited.tell.send();
    const stopped = t.system.shutdown();
    looping.tell.send();
    await stopped;
    assert.deepEqual(t.reports, []);
  });

  it("is not printed after an injected fault", async () => {
    await using t = await start({ faults: true });
    const ref = await t.system.registry.waitFor("mailer");
    await t.system.faults.restart("mailer");
    ref.tell.send();
    assert.deepEqual(t.reports.filter((text) => text.startsWith("The tell")), []);
  });
});

it("troupe's own tells between the parts of a singleton are not printed", async () => {
  const lease = { claim: () => 1, read() {}, release() {} };
  const root = supervisor({}, [singleton({ name: "cron", start: mailer, lease, local: true })]);
  await using t = await start({ root });
  const member = await t.system.registry.waitFor("cron/a");
  await t.system.stop(member);
  member.tell.end();
  assert.deepEqual(t.reports, []);
});
