import assert from "node:assert/strict";
import { test } from "node:test";
import { runSystem } from "./support.ts";

const RING = "./token_ring.ts";

test("invariants hold on real threads, whose events arrive in any order", async () => {
  const { checks } = await runSystem(RING, "until: 100ms\nquiet: 60s", "live");
  assert.deepEqual(checks.filter(({ verdict }) => verdict !== "pass"), []);
});

test("invariants hold on real threads whose events wait for a slow listener", async () => {
  const text = "params: { listenerMs: 2 }\nuntil: 100ms\nquiet: 60s";
  const { checks } = await runSystem(RING, text, "live");
  assert.deepEqual(checks.filter(({ verdict }) => verdict !== "pass"), []);
});

test("the first violation ends a run on real threads", async () => {
  const { checks, lines } = await runSystem(RING, "params: { copyAt: 20 }\nuntil: 1h", "live");
  const failed = checks.filter(({ verdict }) => verdict !== "pass");
  assert.deepEqual(failed.map(({ check }) => check), ["oneToken"]);
  const evidence = lines.find(({ seq }) => seq === failed[0]!.evidence?.[0]);
  assert.deepEqual(evidence?.data, { actor: "c", round: 21, hasToken: true });
});
