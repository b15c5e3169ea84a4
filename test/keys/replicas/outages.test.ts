import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { simulateCounters, TTL } from "./simulated.ts";

describe("sends at a replica without a lease", () => {
  async function open() {
    const counters = await simulateCounters(1, 2);
    counters.world.faults.partition([["c.1"], ["c.database"]]).after(5 * TTL);
    await counters.world.advance(2 * TTL);
    const send = (entry, timeout) =>
      counters.via("a", "c.1").with({ timeout }).send.note(entry)
        .then(() => "stored", ({ code }) => code);
    const readLog = () => counters.world.advance(5 * TTL).then(() => counters.via("a").ask.log());
    return { ...counters, send, readLog };
  }

  it("are stored in order after the outage, unless they have timed out", async () => {
    await using app = await open();
    const sends = [app.send(1, 9 * TTL), app.send(2, TTL), app.send(3, 9 * TTL)];
    assert.deepEqual(await Promise.all(sends), ["stored", "timeout", "stored"]);
    assert.deepEqual(await app.readLog(), [1, 3]);
  });

  it("wait for a restart of the replica, and are stored once", async () => {
    await using app = await open();
    const sent = app.send(1, 9 * TTL);
    await app.world.advance(100);
    await app.world.faults.restart("c.1");
    assert.equal(await sent, "stored");
    assert.deepEqual(await app.readLog(), [1]);
  });

  it("fail when the replica stops, and are never stored", async () => {
    await using app = await open();
    const sent = app.send(1, 9 * TTL);
    await app.world.advance(100);
    const root = app.world.registry.via("troupe.root").with({ timeout: Infinity });
    await root.ask.terminateChild("c");
    assert.equal(await sent, "noproc");
    await root.ask.restartChild("c");
    assert.deepEqual(await app.readLog(), []);
  });
});
