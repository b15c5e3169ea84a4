import assert from "node:assert/strict";
import { describe, it } from "node:test";
import type { NodeId } from "../../../src/actors/mod.ts";
import { OverloadDetector } from "../../../src/p2p/cluster/events/overload.ts";

type Event = [at: number, kind: string, data: Record<string, unknown>];

function troubleAfter(...events: Event[]): OverloadDetector["overload"] {
  const machine = new OverloadDetector();
  const main = { node: "main" as NodeId, actor: undefined, name: undefined };
  for (const [at, kind, data] of events) machine.add({ ...main, kind, at, data });
  return machine.overload;
}

const lag = (at: number, peer: string, ms: number): Event => [at, "election.lag", { peer, ms }];
const lost = (
  at: number,
): Event => [at, "election.stepdown", { peer: "p1", role: "tracker", why: "lease_lost" }];

describe("overload detection", () => {
  it("reports a lease lost while threads lag, regardless of event order", () => {
    const events = [lag(100, "p1", 75), lag(120, "p2", 300), lost(200)];
    assert.deepEqual(troubleAfter(...events), { at: 200, lateMs: 300 });
    assert.deepEqual(troubleAfter(...events.reverse()), { at: 200, lateMs: 300 });
  });

  it("reports nothing if the lease is lost after a peer has stopped", () => {
    const stop: Event = [150, "peer.down", { peer: "p3" }];
    assert.equal(troubleAfter(lag(100, "p1", 75), lag(120, "p2", 75), stop, lost(200)), undefined);
  });

  it("reports nothing if only one thread lags, or all threads have recovered", () => {
    assert.equal(troubleAfter(lag(100, "p1", 75), lost(200)), undefined);
    const late = [lag(100, "p1", 75), lag(100, "p2", 75), lag(200, "p1", 0), lag(200, "p2", 0)];
    assert.equal(troubleAfter(...late, lost(60_000)), undefined);
    assert.notEqual(troubleAfter(...late, lost(300)), undefined);
  });

  it("reports nothing during or shortly after an injected fault", () => {
    const late = [lag(100, "p1", 75), lag(120, "p2", 300)];
    const slow: Event = [150, "fault.slow", { id: 1 }];
    assert.equal(troubleAfter(...late, [150, "fault.crash", {}], lost(400)), undefined);
    assert.equal(troubleAfter(...late, slow, lost(60_000)), undefined);
    const undone: Event = [200, "fault.undone", { id: 1 }];
    assert.notEqual(troubleAfter(...late, slow, undone, lost(60_000)), undefined);
  });
});
