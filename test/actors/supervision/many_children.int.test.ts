import assert from "node:assert/strict";
import { it } from "node:test";
import {
  actor,
  child,
  createSystem,
  dynamicSupervisor,
  type Placement,
  supervisor,
} from "../../../src/mod.ts";
import { BLOCKING_CLEANUP } from "./fixtures/blocking_cleanup.ts";

const CHILDREN = 150;

/**
 * Shuts down children whose cleanups together take far longer than their `shutdown` option.
 *
 * @param workMs returns the length of the method that a child is running, if any
 */
async function countCleanups(
  placement: Placement,
  workMs: (index: number) => number | undefined,
): Promise<number> {
  const cleanups = new Int32Array(new SharedArrayBuffer(4));
  await using system = await createSystem({ onCrash: false, threads: { shared: { size: 1 } } });
  const template = { start: BLOCKING_CLEANUP, placement, shutdown: 500 };
  const team = await system.spawn(dynamicSupervisor({}, template));
  const children = [];
  for (let i = 0; i < CHILDREN; i++) children.push(await team.ask.startChild(cleanups));
  for (const [index, ref] of children.entries()) {
    const ms = workMs(index);
    if (ms !== undefined) ref.tell.work(ms);
  }
  // Wait until the methods have begun, or they would count as queued tells.
  await (await team.ask.startChild(new Int32Array(1))).ask.work(0);
  await system.shutdown({ timeout: Infinity });
  return Atomics.load(cleanups, 0);
}

for (const placement of ["local", { pool: "shared" }] as const) {
  const thread = placement === "local" ? "the supervisor's thread" : "another thread";

  it(`idle children in ${thread} clean up, however long they wait for their turn`, async () => {
    assert.equal(await countCleanups(placement, () => undefined), CHILDREN);
  });

  it(`children in ${thread} that are in the middle of a method clean up too`, async () => {
    assert.equal(await countCleanups(placement, () => 100), CHILDREN);
  });

  it(`a child in ${thread} whose method hangs is still killed`, async () => {
    const workMs = (index: number) => [600_000, 100][index];
    assert.equal(await countCleanups(placement, workMs), CHILDREN - 1);
  });
}

it("idle children that wait for their turn leave time for an earlier sibling", async () => {
  let hasClosed = false;
  const database = actor((ctx) => {
    ctx.onTerminate(() => void (hasClosed = true));
    return {};
  });
  const sessions = dynamicSupervisor({}, { start: BLOCKING_CLEANUP, shutdown: 500 });
  const root = supervisor({}, [
    child({ id: "database", start: database }),
    child({ id: "sessions", name: "sessions", start: sessions }),
  ]);
  await using system = await createSystem({ root, onCrash: false });
  // Together, the cleanups take longer than the shutdown's default timeout.
  const cleanups = new Int32Array(new SharedArrayBuffer(4));
  for (let i = 0; i < 1_100; i++) await system.registry.via("sessions").ask.startChild(cleanups);
  await system.shutdown();
  assert.ok(hasClosed);
});
