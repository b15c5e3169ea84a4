import assert from "node:assert/strict";
import { test } from "node:test";
import type { SystemEvent } from "../../../src/actor.ts";
import { errorReason } from "../../../src/actors/exit_reason.ts";
import { IncidentLog } from "../../../src/actors/observer/incident_log.ts";
import { toPlainData } from "../../../src/actors/observer/plain_data.ts";
import { deriveProgramName } from "../../../src/actors/observer/program_name.ts";

function event(kind: string, actor: string, data: object, name?: string): SystemEvent {
  return { kind, at: 0, time: 0, node: actor.split("/")[0], actor, name, data } as SystemEvent;
}

test("IncidentLog records a crash with its causes, and ignores orderly exits", () => {
  const log = new IncidentLog(() => undefined);
  const error = new Error("outer", { cause: new TypeError("inner") });
  log.add(event("actor.exited", "main/1", { reason: { kind: "shutdown" } }));
  log.add(event("actor.exited", "main/2", { reason: { kind: "error", error }, declined: true }));
  log.add(event("actor.exited", "main/3", { reason: { kind: "error", error } }, "cart"));
  const [crash, ...others] = log.incidents;
  assert.deepEqual([crash?.subject, crash?.detail, others], ["cart", "Error: outer", []]);
  assert.match(crash?.stack ?? "", /^Error: outer\n\s+at [^]*Caused by: TypeError: inner\n\s+at /);
});

test("IncidentLog shows the standard fields of a thrown object, and hides the others", () => {
  const log = new IncidentLog(() => undefined);
  const objects = [{ code: 42 }, { message: "declined", card: "secret" }, { code: ["secret"] }];
  for (const thrown of objects) {
    log.add(event("actor.exited", "main/1", { reason: errorReason(thrown) }));
  }
  assert.deepEqual(log.incidents.map(({ detail }) => detail), [
    "Error: A non-Error value was thrown: { code: 42 }",
    'Error: A non-Error value was thrown: { message: "declined", ... }',
    "Error: A non-Error value was thrown: { ... }",
  ]);
  assert.doesNotMatch(JSON.stringify(log.incidents), /secret|object Object/);
});

test("IncidentLog names the actors of a thread that crashes, and reports no crash twice", () => {
  const log = new IncidentLog((id) => id === "t1/1" ? "pool/0" : undefined);
  const reason = { kind: "error", error: new Error("boom") };
  log.add(event("actor.started", "t1/1", {}));
  log.add(event("actor.started", "t1/2", {}, "cache"));
  log.add(event("node.down", "t1/0", { reason: { kind: "nodedown", node: "t1" } }));
  log.add(event("actor.started", "t2/1", {}, "solo"));
  log.add(event("actor.exited", "t2/1", { reason }, "solo"));
  log.add(event("node.down", "t2/0", { reason }));
  assert.deepEqual(log.incidents.map(({ subject }) => subject), ["pool/0, cache", "solo"]);
});

test("IncidentLog keeps the latest 100 incidents and counts all crashes", () => {
  const log = new IncidentLog(() => undefined);
  for (let n = 1; n <= 250; n++) {
    log.add(event("actor.exited", `main/${n}`, { reason: { kind: "killed" } }));
  }
  assert.deepEqual([log.crashes, log.incidents.length], [250, 100]);
  assert.equal(log.incidents[0]?.subject, "main/151");
});

test("IncidentLog folds a crash loop, so a rare crash stays listed", () => {
  const log = new IncidentLog(() => undefined);
  const fail = (message: string) => ({ reason: { kind: "error", error: new Error(message) } });
  const rare = { reason: { kind: "error", error: new Error("amount is missing") } };
  log.add(event("actor.exited", "main/1", rare, "ledger"));
  for (let n = 1; n <= 250; n++) {
    log.add(event("actor.exited", `main/${n}`, fail(`order ${n} failed`), "payments"));
    log.add(event("supervisor.restart", "main/2", { id: `child#${n}`, delay: n }, "jobs"));
    log.add(event("actor.exited", `main/${n}`, { ...fail("full"), group: "cart/*" }, `cart/${n}`));
  }
  assert.deepEqual(log.incidents.map(({ count, subject, detail }) => [count, subject, detail]), [
    [1, "ledger", "Error: amount is missing"],
    [250, "payments", "Error: order 250 failed"],
    [250, "a child of jobs", "Backoff: 250 ms"],
    [250, "cart/*", "Error: full"],
  ]);
  assert.equal(log.incidents.at(-1)?.member, "cart/250");

  // These crashes cannot be folded, because each has another actor.
  for (let n = 0; n < 250; n++) log.add(event("actor.exited", "main/3", fail("gone"), `user-${n}`));
  assert.deepEqual([log.incidents.length, log.incidents[0]?.subject], [100, "ledger"]);
});

test("toPlainData() returns bounded JSON for any event data", () => {
  const cycle: Record<string, unknown> = {};
  for (let n = 0; n < 100; n++) cycle[n] = cycle;
  const data = { big: 1n, bytes: new Uint8Array(1e6), text: "x".repeat(1e6), cycle };
  const text = JSON.stringify(toPlainData(data));
  assert.match(text, /^\{"big":"1","bytes":"\[1000000 bytes\]"/);
  assert.ok(text.length < 50_000, `${text.length} characters`);
  const hostile = Object.defineProperty({}, "field", { enumerable: true, get: assert.fail });
  assert.deepEqual(toPlainData(hostile), { unreadable: true });
});

test("toPlainData() drops the custom properties of an error", () => {
  const error = Object.assign(new Error("failed", { cause: "secret" }), { request: "secret" });
  const text = JSON.stringify(toPlainData({ error }));
  assert.match(text, /"message":"failed"/);
  assert.doesNotMatch(text, /secret/);
});

test("deriveProgramName() picks the last descriptive part of the path", () => {
  assert.equal(deriveProgramName("/srv/shop/dist/main.js"), "shop");
  assert.equal(deriveProgramName("C:\\code\\Word_Count.mts"), "word-count");
  assert.equal(deriveProgramName("/app/index.js"), "program");
  assert.equal(deriveProgramName(undefined), "program");
});

test("IncidentLog lists a restart with its own crash, not with an earlier one", () => {
  const log = new IncidentLog(() => undefined);
  for (const error of ["full", "full", "offline"].map((message) => new Error(message))) {
    log.add(event("actor.exited", "main/3", { reason: { kind: "error", error } }, "store"));
    log.add(event("supervisor.restart", "main/2", { id: "store", delay: 0 }));
  }
  assert.deepEqual(
    log.incidents.map(({ kind, count }) => `${count} ${kind}`),
    ["2 crash", "2 restart", "1 crash", "1 restart"],
  );
});
