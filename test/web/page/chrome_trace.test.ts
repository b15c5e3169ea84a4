import assert from "node:assert/strict";
import { test } from "node:test";
import { chromeTrace } from "../../../src/web/page/chrome_trace.ts";
import { LINES, sampleResult } from "../../lab/report/sample.ts";
import { costly } from "../../support/costly.ts";

const result = sampleResult("1", 200);
const traceEvents = [...chromeTrace(result, LINES)];
const of = (cat: string) => traceEvents.filter((event) => event.cat === cat);

test("chromeTrace() shows each peer's roles, epochs and downtime as slices", () => {
  const lane = of("role").filter(({ tid }) => tid === 1);
  assert.deepEqual(lane.map(({ name, ts, dur }) => [name, ts, ts + dur!]), [
    ["follower 0", 1_000, 20_000],
    ["tracker 1", 20_000, 500_500],
    ["down", 500_500, 1_000_000],
  ]);
});

test("chromeTrace() shows a message as a flow, and a dropped message as an instant with its reason", () => {
  assert.deepEqual(of("message").map(({ name, ph, tid, ts }) => [name, ph, tid, ts]), [
    ["vote", "s", 2, 700_200],
    ["vote", "f", 3, 700_600],
    ["vote lost", "i", 2, 700_200],
    ["vote_reply", "s", 3, 701_000],
    ["vote_reply", "f", 2, 701_400],
  ]);
  assert.deepEqual(of("message")[2]!.args, { to: "peer-1", why: "down" });
});

test("chromeTrace() puts faults and events in the lanes of their peers", () => {
  assert.deepEqual(of("fault").map(({ name, tid, args }) => [name, tid, args]), [
    ["crash", 1, { id: "f1", text: "how terminate" }],
  ]);
  const grant = of("event").find(({ name }) => name === "election.grant")!;
  assert.deepEqual([grant.tid, grant.args!["text"]], [3, "epoch 2, candidate peer-2"]);
});

test("chromeTrace() does not depend on the order of the trace lines", () => {
  const late = LINES.toSorted((a, b) => Number(b.seq % 2) - Number(a.seq % 2));
  assert.deepEqual([...chromeTrace(result, late)], traceEvents);
});

costly.test("chromeTrace() pairs every message of a long trace, even if its receipt is far behind", () => {
  const line = (kind: string, mid: number, t: number) => {
    const data = { mid, to: "peer-1", message: "chunk" };
    return { v: 1, seq: t, t, kind: `message.${kind}`, peer: "peer-1", data } as const;
  };
  const between = Array.from({ length: 12_000 }, (_, i) => i + 1)
    .flatMap((mid) => [line("sent", mid, mid), line("received", mid, mid)]);
  const lines = [line("sent", 0, 0), ...between, line("received", 0, 20_000)];
  const ends = [...chromeTrace(result, lines)].filter(({ ph }) => ph === "f");
  assert.equal(ends.length, 12_001);
  assert.equal(ends.find(({ id }) => id === 0)!.ts, 20_000_000);
});
