import assert from "node:assert/strict";
import { test } from "node:test";
import fc from "../../../support/fast_check.ts";
import { CLEAR } from "../../../../src/actors/runtime/mod.ts";
import type { LinkFault } from "../../../../src/p2p/cluster/mod.ts";
import {
  combineLinkFaults,
  computeLinkRules,
  pairsBetween,
  partitionedPairs,
} from "../../../../src/actors/runtime/core/faults/links.ts";

const PEERS = ["a", "b", "c", "d"];

const part = fc.double({ min: 0, max: 1, noNaN: true });
const ms = fc.integer({ min: 0, max: 1_000 });
const fault: fc.Arbitrary<LinkFault> = fc.record(
  {
    delay: ms,
    jitter: ms,
    loss: part,
    duplication: part,
    reordering: part,
    blocked: fc.boolean(),
    held: fc.boolean(),
  },
  { requiredKeys: [] },
);
const someone = fc.subarray(PEERS);

/** Equal, but for the last digits of what is computed. */
function same(a: object, b: object): void {
  for (const [key, value] of Object.entries(a)) {
    const other = (b as Record<string, unknown>)[key];
    if (typeof value !== "number") assert.equal(value, other, key);
    else assert.ok(Math.abs(value - Number(other)) < 1e-9, `${key}: ${value} and ${other}`);
  }
}

test("combining link faults is commutative and associative", async () => {
  await fc.assert(fc.property(fc.array(fault), fc.array(fault), (some, others) => {
    const all = combineLinkFaults([...some, ...others]);
    same(combineLinkFaults([...others, ...some]), all);
    same(combineLinkFaults([combineLinkFaults(some), combineLinkFaults(others)]), all);
  }));
});

test("no faults combine to a clear link, and a single fault is unchanged", async () => {
  await fc.assert(fc.property(fault, (one) => {
    assert.deepEqual(combineLinkFaults([]), CLEAR);
    assert.deepEqual(combineLinkFaults([one, {}]), { ...CLEAR, ...one });
  }));
});

test("an added fault never improves a link, and fractions stay in range", async () => {
  await fc.assert(fc.property(fc.array(fault), fault, (some, one) => {
    const [before, after] = [combineLinkFaults(some), combineLinkFaults([...some, one])];
    for (const key of ["delay", "jitter", "loss", "duplication", "reordering"] as const) {
      assert.ok(after[key] >= before[key] - 1e-12, key);
    }
    for (const key of ["loss", "duplication", "reordering"] as const) {
      assert.ok(after[key] <= 1, `${key} ${after[key]}`);
    }
    assert.ok(after.blocked || !before.blocked);
    assert.ok(after.held || !before.held);
  }));
});

test("loss rates combine as independent probabilities", () => {
  assert.ok(Math.abs(combineLinkFaults([{ loss: 0.5 }, { loss: 0.2 }]).loss - 0.6) < 1e-12);
});

test("a link fault applies only in its own direction", async () => {
  await fc.assert(fc.property(someone, someone, fault, (from, to, one) => {
    const pairs = pairsBetween(from, to);
    const rules = computeLinkRules([{ pairs, fault: one }], pairsBetween(PEERS, PEERS));
    assert.equal(rules.length, PEERS.length * (PEERS.length - 1));
    for (const { from: a, to: b, rule } of rules) {
      const struck = from.includes(a) && to.includes(b);
      assert.deepEqual(rule, struck ? { ...CLEAR, ...one } : CLEAR);
    }
  }));
});

test("a partition connects only peers that share a group", async () => {
  await fc.assert(fc.property(fc.array(someone, { maxLength: 3 }), (groups) => {
    const parted = new Set(partitionedPairs(PEERS, groups, false).map(([a, b]) => `${a}${b}`));
    for (const a of PEERS) {
      for (const b of PEERS.filter((peer) => peer !== a)) {
        const together = groups.some((group) => group.includes(a) && group.includes(b));
        assert.equal(parted.has(`${a}${b}`), !together);
        assert.equal(parted.has(`${b}${a}`), !together);
      }
    }
  }));
});

test("a one-way partition passes messages only from earlier to later groups", () => {
  const parted = partitionedPairs(PEERS, [["a", "b"], ["c"]], true).map(([a, b]) => `${a}${b}`);
  assert.deepEqual(parted, ["ad", "bd", "ca", "cb", "cd", "da", "db", "dc"]);
});
