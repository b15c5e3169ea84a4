import assert from "node:assert/strict";
import { test } from "node:test";
import { concretise, runSchedule, scenario } from "../../../../src/lab.ts";
import { costly } from "../../../support/costly.ts";
import { NEIGHBORS, play } from "./support.ts";

/** Rounds down to 100 ms, which hides the time that a thread takes to start. */
const roughly = (times: readonly number[]): number[] => times.map((t) => t - t % 100);

test("each firing of a repeated fault lasts for its own duration", async () => {
  const { timesOf } = await play([
    "at: every 300ms, until: 600ms, do: crash, who: follower, for: 1s",
  ]);
  assert.deepEqual(roughly(timesOf("peer.up")), [1_300, 1_600]);
});

test("`both` delays the messages between peers once", async () => {
  const { lines } = await play(
    ["at: 0s, do: link, both: true, delay: 10ms"],
    "cluster: { peers: 2, latency: 1ms }",
  );
  const sent = lines.find(({ kind, t }) => kind === "message.sent" && t > 100)!;
  const received = lines.findLast(({ data }) => data?.["mid"] === sent.data!["mid"])!;
  assert.equal(Math.round(received.t - sent.t), 11);
});

test("`both` delays a link once if the two sides name different actors of a thread", async () => {
  const { result } = await play(
    ["at: 100ms, do: link, who: [a, c], to: [b, c], both: true, delay: 100ms"],
    `${NEIGHBORS}\nparams: { at: 200 }`,
  );
  assert.deepEqual(roughly(result.stats.samples!["relay"]!.values), [200]);
});

test("`slow` delays a shared thread once", async () => {
  const { result } = await play(
    ["at: 100ms, do: slow, who: all, by: 100ms"],
    `${NEIGHBORS}\nparams: { at: 200 }`,
  );
  assert.deepEqual(roughly(result.stats.samples!["ping"]!.values), [100]);
});

costly.test("a pause ends at `until` although a restart waits for the registry", async () => {
  const { timesOf, result } = await play([
    "at: 500ms, do: pause, who: 3",
    "at: 600ms, do: registry, hold: true",
    "at: 1s, do: crash, who: 2, hold: true",
  ]);
  assert.equal(timesOf("message.received", "peer-3").find((t) => t > 510), 2_000);
  assert.equal(result.verdict, "pass");
});

costly.test("a hang ends with its fault", async () => {
  const { timesOf } = await play(["at: 100ms, do: crash, who: 2, how: hang, for: 300ms"]);
  assert.deepEqual(roughly([...timesOf("peer.down"), ...timesOf("peer.up")]), [400, 400]);
});

for (
  const [state, name, first] of [
    ["is held down", "c", "at: 100ms, for: 500ms"],
    ["waits for its backoff", "late", "at: 100ms"],
    ["is starting", "c", "at: 195ms"],
  ]
) {
  test(`\`stay\` keeps down an actor that ${state}`, async () => {
    const { timesOf, result } = await play(
      [`${first}, do: crash, who: ${name}`, `at: 200ms, do: crash, who: ${name}, stay: true`],
      NEIGHBORS,
    );
    assert.equal(timesOf("actor.exited", name).length, timesOf("actor.started", name).length + 1);
    assert.equal(result.verdict, "pass");
  });
}

for (
  const [first, second] of [
    ["crash, hold: true", "restart"],
    ["crash, for: 1s", "restart"],
    ["pause", "crash"],
    ["pause", "wipe"],
  ]
) {
  costly.test(`a time limit starts when "${second}" has ended "${first}"`, async () => {
    const { result, schedule } = await play(
      [`at: 500ms, who: 2, do: ${first}`, `at: 520ms, who: 2, do: ${second}`],
      "expect: { eventually: { agreed: 5ms } }",
    );
    assert.equal(result.verdict, "fail");
    assert.deepEqual(result.undone, []);
    const replay = await runSchedule(concretise(schedule, result.fired), { seed: 1, mode: "sim" });
    assert.deepEqual([replay.fired, replay.stats], [result.fired, result.stats]);
  });
}

test("a crash still ends on time for the peers that were not restarted", async () => {
  const { timesOf } = await play([
    "at: 100ms, do: crash, who: [1, 2], for: 1s",
    "at: 500ms, do: restart, who: 1",
  ]);
  assert.deepEqual(roughly(timesOf("peer.up")), [500, 1_100]);
});

test("a program's faults last through its final steps", async () => {
  const { result } = await scenario("test", async (c) => {
    await c.start({ peers: 3, files: { perPeer: 1, size: 1_000 } });
    await c.fault("bandwidth", { who: "all", with: { up: 1_000 } });
    await c.cluster.peer(2).download("peer-1-1.bin");
    c.do("download", "peer-3", { file: "peer-1-1.bin" });
  }).run({ seed: 1, mode: "sim" });
  const { values, unfinished } = result.stats.samples!["download.time"]!;
  assert.deepEqual([roughly(values), unfinished.length], [[1_000], 1]);
});
