import assert from "node:assert/strict";
import { test } from "node:test";
import { concretise, runSchedule, type TraceLine } from "../../../src/lab.ts";
import { runSystem, verdictsOf } from "./support.ts";

const run = (text: string) => runSystem("./retrying.ts", `until: 2s\n${text}`);

const LOSS = "faults: [{ at: 0ms, do: link, who: all, loss: 10% }]\n";

const listData = (lines: readonly TraceLine[], wanted: string) =>
  lines.filter(({ kind }) => kind === wanted).map(({ t, data }) => ({
    t,
    ...data,
  })) as ({ t: number } & Record<string, unknown>)[];

test("loss on all links exposes a store without duplicate detection, and replays", async () => {
  const { schedule, lines, ...result } = await run(LOSS);
  assert.equal(verdictsOf(result)["linearizable"], "fail");
  const lost = listData(lines, "lab.message").filter(({ undelivered }) => undelivered);
  assert.deepEqual(
    new Set(lost.map(({ from, to }) => `${from} > ${to}`)),
    new Set(["client 1 > s1", "client 2 > s1", "s1 > client 1", "s1 > client 2"]),
  );
  const again = await runSchedule(concretise(schedule, result.fired), { seed: 1, mode: "sim" });
  assert.deepEqual([again.checks, again.stats], [result.checks, result.stats]);
  assert.equal((await run(`${LOSS}params: { detects: true }`)).verdict, "pass");
});

test("a partition cuts off only the clients that it names", async () => {
  const firstReplies = async (fault: string): Promise<boolean[]> => {
    const { lines } = await run(`faults: [{ at: 0ms, do: partition, for: 1s, ${fault} }]`);
    return ["client 1", "client 2"].map((name) =>
      listData(lines, "lab.operation").find(({ client }) => client === name)!.t < 1_000
    );
  };
  assert.deepEqual(await firstReplies("who: s1"), [true, true]);
  assert.deepEqual(await firstReplies("groups: [[client 2], [rest]]"), [true, false]);
  assert.deepEqual(await firstReplies("who: clients"), [false, false]);
});

test("a delay of the clients' links shows in the trace and in operation.time", async () => {
  const { stats, lines, verdict } = await run(`
params: { timeout: 100 }
faults: [{ at: 0ms, do: link, who: clients, to: s1, both: true, delay: 7ms }]`);
  assert.equal(verdict, "pass");
  const messages = listData(lines, "lab.message").filter(({ method }) => method === "add");
  assert.deepEqual(
    new Set(messages.map(({ t, sent }) => Math.round(t - Number(sent)))),
    new Set([12]),
  );
  const { "operation.time": time, "operation.messages": perOperation } = stats.samples!;
  assert.deepEqual([time!.unit, time!.values.map(Math.round)], ["ms", Array(60).fill(24)]);
  assert.deepEqual(perOperation!.values, [2]);
});

test("a fault can duplicate one method of the clients", async () => {
  const result = await run(
    "faults: [{ at: 0ms, do: link, who: all, only: [add], duplicate: 50% }]",
  );
  assert.equal(verdictsOf(result)["linearizable"], "fail");
  assert.equal(result.stats.system?.unmatchedMethods, undefined);
});

test("an operation whose outcome is unknown stays in the history", async () => {
  assert.equal(verdictsOf(await run("params: { refusal: plain }"))["linearizable"], "fail");
  const { verdict, lines, stats } = await run("params: { refusal: unknown }");
  assert.equal(verdict, "pass");
  assert.ok(listData(lines, "lab.operation").some(({ result }) => result === "outcome unknown"));
  assert.equal(stats.samples!["operation.time"]!.unfinished.length, 1);
});

test("an ask that waits for a restart crosses its client's link", async () => {
  const { lines } = await run(`
params: { timeout: 500 }
faults:
  - { at: 0ms, do: crash, who: s1, for: 100ms }
  - { at: 0ms, do: partition, groups: [[client 2], [s1]], for: 1s }`);
  const first = listData(lines, "lab.operation").find(({ client }) => client === "client 2")!;
  assert.ok(first.t >= 1_000, `client 2 got a reply at ${first.t} ms`);
});

/** Returns the numbers that the server received from each of the two clients. */
async function listTold(...faults: string[]): Promise<number[][]> {
  const { lines } = await runSystem("./telling.ts", `until: 1s\nfaults: [${faults.join(", ")}]`);
  const received = listData(lines, "received");
  return [1, 2].map((id) =>
    received.filter(({ client }) => client === id).map(({ n }) => Number(n))
  );
}

const ALL_TOLD = Array.from({ length: 30 }, (_, i) => i + 1);
const RESTART = "{ at: 100ms, do: crash, who: s1, for: 100ms }";

test("a tell that waits for a name crosses its client's link", async () => {
  assert.deepEqual(await listTold(), [ALL_TOLD, ALL_TOLD]);
  const partition = "{ at: 0ms, do: partition, groups: [[client 2], [s1]] }";
  assert.deepEqual(await listTold(partition), [ALL_TOLD, []]);
  assert.deepEqual((await listTold(partition, RESTART))[1], []);
});

test("the trace marks the second copy of a client's message as a duplicate", async () => {
  const fault = "{ at: 0ms, do: link, who: client 1, to: s1, duplicate: 100% }";
  const { lines } = await runSystem("./telling.ts", `until: 1s\nfaults: [${fault}]`);
  const duplicates = listData(lines, "lab.message").map(({ text }) => String(text))
    .filter((text) => text.endsWith(" (duplicate)"));
  assert.deepEqual(duplicates, ALL_TOLD.map((n) => `tells s1: put(1, ${n}) (duplicate)`));
  assert.deepEqual(listData(lines, "lab.message").filter(({ undelivered }) => undelivered), []);
});

test("a client's held tells keep their order across a restart of the server", async () => {
  const hold = "{ at: 0ms, do: link, who: clients, to: s1, hold: true, for: 500ms }";
  for (const told of await listTold(hold, RESTART)) {
    assert.deepEqual(told, told.toSorted((a, b) => a - b));
    assert.equal(told.at(-1), 30);
  }
});
