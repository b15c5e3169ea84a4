import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import process from "node:process";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { moduleUrl } from "../../../src/actor.ts";
import { RUNTIME } from "../../../src/actors/runtime/mod.ts";
import { parseScenario, runSchedule, summarise } from "../../../src/lab.ts";
import { tempDir } from "../../support/temp_dir.ts";
import { runChain } from "./chain_support.ts";
import { LATENCY_MS } from "./ping_pong.ts";

const pathOf = (file: string): string => fileURLToPath(moduleUrl(file, import.meta.url));
const SCENARIO = `
scenario: ping pong
system: ${JSON.stringify(pathOf("./ping_pong.ts"))}
until: 10ms
quiet: 60s
`;

test("a live run of a system has its latency, and the messages of a simulation", async (t) => {
  const { schedule } = await parseScenario(SCENARIO, { folder: "." });
  const simulated = await runSchedule(schedule, { seed: 1, mode: "sim" });
  const live = await runSchedule(
    { ...schedule, params: { blocksMs: 100 } },
    { seed: 1, mode: "live" },
  );
  assert.deepEqual([simulated.verdict, live.verdict], ["pass", "pass"]);

  await t.test("each direction of each link is delayed", () => {
    for (const name of ["between-threads", "to-main", "from-main"]) {
      const [ms = 0] = live.stats.samples![name]!.values;
      assert.ok(ms >= 2 * LATENCY_MS, `${name}: ${ms} ms`);
    }
  });

  await t.test("the counts are equal", () => {
    const counts = { play: 2, play_reply: 2, ping: 5, ping_reply: 5, note: 3, dawdle: 1 };
    assert.deepEqual([simulated.stats.messages, live.stats.messages], [counts, counts]);
  });

  await t.test("the summary names the ignored option and the late main thread", () => {
    const notes = summarise([live]).notes.join("\n");
    assert.match(notes, /ignored.*: startLatency\./);
    assert.match(notes, /In 1 of 1 run, the main thread ran more than \d+ ms late/);
    assert.deepEqual(summarise([simulated]).notes, []);
  });
});

test("a live run lists the methods that nothing called", async () => {
  // With a mistake, the check does not call `hasToken`. Without a disk fault, a write is harmless.
  const { result } = await runChain({ nodes: 1, mistake: "write" }, "until: 10ms", "live");
  assert.deepEqual(result.stats.system?.uncalledMethods, ["hasToken"]);
});

test("an uncaught error on the main thread fails a live run", async () => {
  await using dir = await tempDir();
  await writeFile(join(dir.path, "throws.yaml"), `${SCENARIO}params: { throws: true }`);
  // The test runner would catch the error too, so the run needs its own process.
  const flags = RUNTIME === "deno" ? ["run", "-A"] : [];
  const args = [...flags, pathOf("../../../src/cli/main.ts"), "run", "throws.yaml", "--live"];
  const stdout = await new Promise<string>((resolve) =>
    execFile(process.execPath, args, { cwd: dir.path }, (_error, stdout) => resolve(stdout))
  );
  assert.match(stdout, /work.*thrown in a timer/);
});

test("a live run of the cluster has its latency, and counts messages", async () => {
  const { schedule } = await parseScenario(`
scenario: slow links
cluster: { peers: 3, latency: ${LATENCY_MS}ms }
until: 500ms`);
  const times = { "message.sent": new Map(), "message.received": new Map() };
  const { stats } = await runSchedule(schedule, {
    seed: 1,
    mode: "live",
    onLine: ({ kind, t, data }) => times[kind as keyof typeof times]?.set(data?.["mid"], t),
  });
  const delays = [...times["message.received"]]
    .filter(([mid]) => times["message.sent"].has(mid))
    .map(([mid, t]) => t - times["message.sent"].get(mid));
  assert.ok(delays.length > 0);
  // The clocks of two threads can differ by a fraction of a millisecond.
  assert.ok(Math.min(...delays) > LATENCY_MS - 1, `${Math.min(...delays)} ms`);
  assert.ok(stats.samples!["messages"]!.values[0]! > 0);
});

test("in a live run, lookups and events have no latency, and errors have a place", async () => {
  const latency = 400;
  const { result, lines, sample } = await runChain(
    { nodes: 2, latency, mistake: "typo" },
    "faults: [{ when: { event: token }, do: slow, who: n1, by: 1ms, for: 1ms }]\nuntil: 2s",
    "live",
  );
  const trip = sample("trip");
  assert.ok(trip >= latency - 1 && trip < 2 * latency, `${trip} ms`);
  const lateness = result.fired[0]!.at - lines.find(({ kind }) => kind === "token")!.t;
  assert.ok(lateness < latency, `${lateness} ms`);
  assert.match(result.stats.system!.errors!.example, /^TypeError: .* \(n2 at \S+:\d+:\d+\)$/);
});
