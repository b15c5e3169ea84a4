import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { decide } from "../../../src/distributed/shards/decide.ts";
import { NEWCOMER } from "../../../src/distributed/shards/table.ts";

const SHARDS = Array.from({ length: 256 }, (_, shard) => shard);
const member = (id, fields = {}) => ({ ...NEWCOMER, id, serves: ["c"], leftMs: 1, ...fields });

/** Decides for the member `id`, while `owner` has all shards. */
function decideFor(
  id,
  members,
  { owner = id, phase = "open", activeKeys = 0, intent = "serve", ...view } = {},
) {
  const held = new Map(owner === id ? SHARDS.map((shard) => [shard, { phase, activeKeys }]) : []);
  return decide({
    id,
    ttl: 10_000,
    isAdmitted: true,
    unreached: new Map(),
    table: { members, shards: new Map([["c", SHARDS.map(() => [owner, 1])]]) },
    children: [{ name: "c", intent, held }],
    ...view,
  });
}

describe("decide()", () => {
  const three = ["a.1", "b.1", "c.1"].map((id) => member(id));

  it("gives each free shard to one member, about evenly", () => {
    const claims = three.map(({ id }) => decideFor(id, three, { owner: null }).moves);
    assert.deepEqual(claims.flat().map(({ shard }) => shard).sort((a, b) => a - b), SHARDS);
    assert.ok(claims.every(({ length }) => length > 60));
  });

  it("moves only its own shards, and only after closing them", () => {
    assert.deepEqual(decideFor("a.1", three, { owner: "b.1" }).moves, []);
    for (const phase of ["open", "draining", "stopping"]) {
      assert.deepEqual(decideFor("a.1", three, { phase }).moves, []);
    }
    assert.equal(decideFor("a.1", three, { phase: "closed" }).moves.length, 256);
  });

  it("closes few shards at a time if they have many keys", () => {
    assert.equal(decideFor("a.1", three, { activeKeys: 400 }).close.length, 3);
  });

  it("keeps its shards if no other member can run them", () => {
    for (const other of [{ serves: ["other"] }, { leftMs: -1 }]) {
      const members = [member("a.1"), member("b.1", other)];
      assert.deepEqual(decideFor("a.1", members, { intent: "yield" }).close, []);
    }
  });

  it("keeps the serving member if a newcomer cannot reach it", () => {
    const members = [
      member("a.1", { serves: [], unreached: ["b.1"] }),
      member("b.1", { unreached: ["a.1"] }),
    ];
    const view = (other, isAdmitted) => ({ isAdmitted, unreached: new Map([[other, 60_000]]) });
    assert.equal(decideFor("a.1", members, view("b.1", false)).isAdmitted, false);
    assert.equal(decideFor("b.1", members, view("a.1", true)).isAdmitted, true);
  });

  it("does not withdraw while the others may have crashed", () => {
    const after = (ms) => ({ unreached: new Map([["b.1", ms], ["c.1", ms]]) });
    assert.equal(decideFor("a.1", three, after(9_000)).isAdmitted, true);
    assert.equal(decideFor("a.1", three, after(11_000)).isAdmitted, false);
  });
});
