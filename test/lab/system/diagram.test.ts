import assert from "node:assert/strict";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { moduleUrl } from "../../../src/actor.ts";
import { parseScenario, runSchedule, type TraceLine } from "../../../src/lab.ts";
import { renderSystemRun } from "../../../src/lab/report/system_run.ts";
import type { TracedRun } from "../../../src/lab/report/trace_digest.ts";
import { findSeedToInspect } from "../../../src/lab/run_folder/seed_to_inspect.ts";
import { summarise } from "../../../src/lab/summary/summarise.ts";
import { costly } from "../../support/costly.ts";

const SYSTEM = JSON.stringify(fileURLToPath(moduleUrl("./ticker.ts", import.meta.url)));

async function run(faults: string, count = 2, more = "") {
  const until = 100 * count + 300;
  const { schedule } = await parseScenario(
    `scenario: s\nsystem: ${SYSTEM}\nparams: { count: ${count} }\nfaults: [${faults}]
until: ${until}ms\n${more}`,
    { folder: "." },
  );
  const lines: TraceLine[] = [];
  const onLine = (line: TraceLine) => void lines.push(line);
  const result = await runSchedule(schedule, { seed: 1, mode: "sim", onLine });
  return { lines, result, page: render({ result, lines }, until) };
}

async function runRelay(text: string, seed = 1) {
  const system = JSON.stringify(fileURLToPath(moduleUrl("./relay.ts", import.meta.url)));
  const { schedule } = await parseScenario(`scenario: s\nsystem: ${system}\nuntil: 2s\n${text}`, {
    folder: ".",
  });
  const lines: TraceLine[] = [];
  const onLine = (line: TraceLine) => void lines.push(line);
  const result = await runSchedule(schedule, { seed, mode: "sim", onLine });
  return { schedule, result, page: render({ result, lines }) };
}

function render(run: Omit<TracedRun, "why">, until?: number): string {
  return renderSystemRun({ why: "the only run", ...run }, until).text;
}

function sectionOf(page: string, id: string): string {
  return new RegExp(`<section id="${id}">[^]*?</section>`).exec(page)?.[0] ?? "";
}

/** Returns the description beside each row of the diagram. */
function listRows(page: string): string[] {
  const rows = sectionOf(page, "messages").matchAll(/class="step-[^]*?<\/title><text[^>]*>(.*?)</g);
  return [...rows].map(([, text]) => text!);
}

test("the diagram shows sends, arrivals, events, crashes and lost messages in order", async () => {
  const { page } = await run("{ at: 140ms, do: crash, who: b, for: 100ms }");
  assert.deepEqual(listRows(page), [
    "test → a: send(1)",
    "a receives send",
    "a → b: take(1)",
    "b receives take",
    "b emits &lt;took&gt; { n: 1 }",
    "test → a: send(2)",
    "a receives send",
    "a → b (never arrives): take(2)",
    "b crashes",
    "b restarts",
  ]);
  const diagram = sectionOf(page, "messages");
  assert.equal(diagram.match(/marker-end/g)!.length, 3);
  assert.match(diagram, /a → b: take\(1\), sent at 0\.030 s, arrived at 0\.060 s/);
  assert.match(diagram, /Shown: 4 of 8 messages\. Omitted: the calls of the checks\./);
  assert.match(diagram, /data-save="messages\.svg"/);
  assert.ok(!page.includes("<took>"), "names stay text");
});

test("the diagram has times, marks a crash, and puts a label above its arrow", async () => {
  const { page } = await run("{ at: 140ms, do: crash, who: b, for: 100ms }");
  const diagram = sectionOf(page, "messages");
  assert.doesNotMatch(diagram, /NaN|undefined/);
  const times = [...diagram.matchAll(/text-anchor="end">([\d.]+) s</g)].map(([, time]) => time);
  assert.deepEqual(times.slice(0, 3), ["0.000", "0.030", "0.060"]);
  assert.match(diagram, /class="step-crash"[^>]*>\s*<path /);
  const send = /class="step-send"[^]*? cy="([\d.]+)"[^]*?class="label"[^>]* y="([\d.]+)"/;
  const [, arrowY, labelY] = send.exec(diagram)!;
  assert.ok(Number(labelY) < Number(arrowY), `label at ${labelY}, arrow at ${arrowY}`);
});

test("a lane is red while its actor is down, and orange during another fault", async () => {
  const listBands = async (verb: string) => {
    const { page } = await run(`{ at: 40ms, do: ${verb}, who: b, for: 100ms }`);
    const bands = sectionOf(page, "messages").matchAll(/fill="(#\w+)" fill-opacity="\.3"/g);
    return [...bands].map(([, color]) => color);
  };
  assert.deepEqual(await listBands("crash"), ["#d92d35"]);
  assert.deepEqual(await listBands("pause"), ["#c2700a"]);
});

test("the names of the lanes are vertical only if they are too wide", () => {
  const draw = (prefix: string): string => {
    const lines = Array.from({ length: 10 }, (_, seq): TraceLine => {
      const [from, to] = [`${prefix}${seq}`, `${prefix}${seq + 1}`];
      const data = { kind: "tell", from, to, method: "m", sent: seq, text: `tells ${to}: m()` };
      return { v: 1, seq, t: seq + 1, kind: "lab.message", data };
    });
    return sectionOf(render({ result: { ms: 20, fired: [], checks: [] }, lines }), "messages");
  };
  assert.match(draw("n"), /text-anchor="middle">n0</);
  assert.match(draw("storage-replica-"), /rotate\(-90\)">storage-replica-0</);
});

test("the diagram shows a link fault, and ends with the failed check", async () => {
  const fault = "{ at: 10ms, do: link, who: a, to: b, duplicate: 100%, for: 50ms }";
  const { page } = await run(fault, 1);
  assert.match(listRows(page).join("\n"), /^link .*\n[^]*take\(1\) \(duplicate\)\n.* is over$/m);
  assert.match(sectionOf(page, "messages"), /class="step-fault" fill="#/);
  assert.match(sectionOf(page, "messages"), />The check unique fails: the check returned false</);
});

test("a message of a crashed actor is shown with its time of sending", async () => {
  const { page } = await run("{ at: 45ms, do: crash, who: a, for: 100ms }", 1);
  const history = sectionOf(page, "history");
  assert.match(history, /0\.060 s<\/td>\s*<td>a<\/td>\s*<td>tells b: take\(1\), sent at 0\.030 s</);
  assert.doesNotMatch(history, /holdRestart|releaseRestart/);
  const bar = /<rect class="up" x="130"[^>]* width="([\d.]+)"[^>]*><title>[^<]*until it crashes/;
  const crash = /<rect class="fault" x="([\d.]+)"/;
  assert.equal(130 + Number(bar.exec(page)![1]), Number(crash.exec(page)![1]));
});

test("a message that a crash destroys is lost at the time of the crash", async () => {
  const { page } = await run("{ at: 140ms, do: crash, who: b, for: 100ms }");
  assert.match(sectionOf(page, "history"), /0\.140 s<.*\s*<td>a<.*\s*.*take\(2\) \(message lost/);
  assert.doesNotMatch(page, /not yet delivered|-0\.000/);
  const [, lossY] = /L[\d.]+ ([\d.]+)m-3-3/.exec(page)!;
  const [, crashY] = /class="step-crash"[^>]*>\s*<path d="M[\d.]+ ([\d.]+)l/.exec(page)!;
  assert.equal(Number(lossY), Number(crashY) + 6);
});

test("the diagram of a long run shows each of a few faults", async () => {
  const faults = [1, 5, 9].map((s) => `{ at: ${s}s, do: pause, who: b, for: ${s}0ms }`);
  const { page } = await run(faults.join(", "), 100);
  assert.equal(listRows(page).filter((row) => row.startsWith("pause b")).length, 6);
  assert.match(page, /Omitted: .*steps at the dashed lines/);
});

test("the diagram keeps the order of one method's sends and events on a reordering link", async () => {
  const { page } = await runRelay("faults: [{ at: 0s, do: link, who: a, to: b, reorder: 50% }]");
  const rows = listRows(page);
  const ofSender = rows.flatMap((row) => /^a (?:→ b:|emits) (\w+)/.exec(row)?.[1] ?? []);
  // The first sends wait for the lookup of their receiver's name.
  assert.match(ofSender.slice(5).join(" "), /^(begins open write close ends ){5}/);
  const received = rows.flatMap((row) => /^b receives (\w+)/.exec(row)?.[1] ?? []);
  assert.doesNotMatch(received.join(" "), /^(open write close ){5}/);
});

for (const [thrower, round] of [["listener", 18], ["work", 19]] as const) {
  test(`the diagram ends where the ${thrower} throws, long after the first fault`, async () => {
    const fault = "faults: [{ at: 10ms, do: pause, who: a, for: 10ms }]";
    const rows = listRows((await runRelay(`params: { ${thrower}Round: ${round} }\n${fault}`)).page);
    assert.match(rows.at(-1)!, /^the test throws AssertionError/);
    assert.match(rows.findLast((row) => row.includes("write("))!, /write\(18\)/);
  });
}

test("the seed of an allowed error is inspected, and each error has its type and place", async () => {
  const text = "params: { errorSeed: 2 }\nexpect: { allow: [no-errors] }";
  const runs = [await runRelay(text, 1), await runRelay(text, 2)];
  assert.equal(findSeedToInspect(runs[0]!.schedule, runs.map(({ result }) => result)), "2");
  const history = sectionOf(runs[1]!.page, "history");
  assert.match(history, /exits \(RangeError: first, at relay\.[jt]s:\d+:\d+\)/);
  assert.match(history, /exits \(TypeError: second line, at relay\.[jt]s:\d+:\d+\)/);
});

test("a method that no actor called measures 0 messages", async () => {
  const { result } = await runRelay("");
  const { measured } = summarise([result], undefined, ["messages.fail.mean"]);
  assert.equal(measured![0]!.value, 0);
});

test("the report of a live run says why it has no diagram", () => {
  const page = render({ result: { ms: 1, fired: [], checks: [], mode: "live" }, lines: [] });
  assert.match(sectionOf(page, "messages"), /real threads.*--sim/);
});

test("the diagram of a long run shows the part around the first fault", async () => {
  const { page } = await run("{ at: 3s, do: pause, who: b, for: 10ms }", 60);
  const rows = listRows(page);
  assert.ok(rows.length <= 120 && rows.includes("a → b: take(31)"), rows.join("\n"));
  assert.match(
    page,
    /of 124 messages\. Omitted: the time before 1\.\d+ s, the time after 4\.\d+ s\./,
  );
});

costly.test("a message that a crash destroys stays in the trace of a very long run", async () => {
  const { lines } = await run("{ at: 40ms, do: crash, who: b }", 3_500);
  const missing = lines.filter(({ data }) => data?.["undelivered"]);
  assert.deepEqual(missing.map(({ data }) => data!["method"]), ["take"]);
});

test("a trace without times of sending has a timeline and a history, but no diagram", async () => {
  const { result, lines } = await run("{ at: 140ms, do: crash, who: b }");
  const old = lines.map(({ data: { sent: _, undelivered: __, ...data } = {}, ...line }) => ({
    ...line,
    data,
  }));
  const page = render({ result, lines: old });
  assert.equal(sectionOf(page, "messages"), "");
  assert.match(sectionOf(page, "history"), />tells b: take\(1\)</);
  assert.match(sectionOf(page, "timeline"), /data-lane="b"/);
});

test("the timeline shows operations that the history omits", () => {
  const lines = Array.from({ length: 2_500 }, (_, t): TraceLine => {
    const data = { client: "c", call: `get(${t})`, begin: t, outcome: "ok", result: "" };
    return { v: 1, seq: t, t: t + 1, kind: "lab.operation", data };
  });
  const long = { client: "c", call: "slow()", begin: 2_100, outcome: "ok", result: "" };
  lines.push({ v: 1, seq: 2_500, t: 2_402, kind: "lab.operation", data: long });
  const page = render({ result: { ms: 2_500, fired: [], checks: [] }, lines });
  assert.doesNotMatch(sectionOf(page, "history"), /get\(249\d\)|slow/);
  assert.match(sectionOf(page, "timeline"), /slow\(\)[^]*get\(249\d\)/);
});

costly.test("held messages are lost when their sender crashes, and for that reason", async () => {
  const { page } = await runRelay(`faults:
  - { at: 50ms, do: link, who: a, to: b, hold: true, for: 200ms }
  - { at: 150ms, do: crash, who: a }
  - { at: 700ms, do: crash, who: b }`);
  const rows = sectionOf(page, "history").split("<tr").filter((row) => /sent at 0\.11/.test(row));
  const lost = rows.filter((row) => row.includes("tells b"));
  assert.equal(lost.length, 3);
  for (const row of lost) assert.match(row, /<td>0\.1[56]\d[^]*because its sender went down/);
});
