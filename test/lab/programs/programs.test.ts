import assert from "node:assert/strict";
import { test } from "node:test";
import { type Controls, type RunResult, scenario } from "../../../src/lab.ts";
import { readParams } from "../../../src/lab/programs/params.ts";
import { nextEvent } from "../../../src/mod.ts";
import { readSamples } from "../../../src/lab/summary/read_samples.ts";

async function run(body: (c: Controls) => unknown, options = {}): Promise<RunResult> {
  const program = scenario("program", async (c) => {
    await c.start({
      peers: 2,
      tracker: 1,
      timers: { heartbeat: "500ms", timeout: "2s..3s" },
      files: { "per-peer": 1, size: "1KiB" },
    });
    await body(c);
  });
  return (await program.run({ seed: 1, mode: "sim", ...options })).result;
}

test("a program's own searches count once each, like those of its actions", async () => {
  const result = await run(async (c) => {
    c.do("search", 1);
    const search = () => c.cluster.peer("peer-2").search("peer-1-1.bin");
    assert.ok((await search()).some(({ name }) => name === "peer-1-1.bin"));
    await c.crash(2, { hold: true });
    await assert.rejects(search());
  });
  assert.equal(result.verdict, "pass", JSON.stringify(result.checks));
  assert.equal(result.stats.samples!["search.time"].values.length, 2);
  assert.deepEqual(readSamples(result, "searches:failed(2)").values, [0]);
});

test("await c.do() fails the run, and names c.until.done()", async () => {
  const { verdict, checks } = await run(async (c) => await c.do("search"));
  assert.equal(verdict, "fail");
  assert.match(checks[0]!.message, /^c\.do\(\) cannot be awaited.*done\(\).*\(programs\.test\./);
});

// With such a formatter, Deno shows the paths of the frames instead of their URLs.
test("an error names the program's line, even with a custom formatter of stacks", async (t) => {
  const { prepareStackTrace } = Error;
  t.after(() => void Object.assign(Error, { prepareStackTrace }));
  Error.prepareStackTrace = (error, frames) => [error, ...frames].join("\n    at ");
  const { checks } = await run(async (c) => await c.do("search"));
  assert.match(checks[0]!.message, /\(programs\.test\./);
});

test("c.measure.failover() waits for the next tracker", async () => {
  const { verdict, checks } = await run(async (c) => {
    await c.crash(1);
    const { all } = await c.measure.failover({ within: "10s" });
    assert.ok(all > 0);
  });
  assert.equal(verdict, "pass", JSON.stringify(checks));
});

test("c.until.event() waits for the event that a function accepts", async () => {
  const result = await run(async (c) => {
    const down = c.until.event("peer.down", { where: ({ data }) => data.peer === "peer-2" });
    await c.crash(1, { for: "100ms" });
    await c.sleep("500ms");
    await c.crash(2, { for: "100ms" });
    assert.equal((await down).peer, "peer-2");
  });
  assert.equal(result.verdict, "pass", JSON.stringify(result.checks));
});

test("c.until.event() and nextEvent() reject a filter that would match every event", async () => {
  const result = await run(async (c) => {
    for (const where of [new Map([["peer", "peer-9"]]), () => Promise.resolve(false), 7]) {
      const options = { where } as object;
      const expected = { code: "invalid_option", field: "where" };
      await assert.rejects(c.until.event("message.sent", options), expected);
      await assert.rejects(nextEvent(c.cluster, "message.sent", options), expected);
    }
  });
  assert.equal(result.verdict, "pass", JSON.stringify(result.checks));
});

test("c.until.done() waits for every action, including later arrivals", async () => {
  const result = await run(async (c) => {
    await c.until.done();
    c.do("download", "all", { arrivals: { interval: "1s" } });
    await c.until.done();
    assert.ok(c.now > 1_000 && c.now < 1_200, `${c.now} ms`);
    for (const id of ["peer-1", "peer-2"]) {
      assert.equal((await c.cluster.peer(id).files()).length, 2);
    }
  });
  assert.equal(result.verdict, "pass", result.checks[0].message);
});

test("c.until.done() makes the run inconclusive if an action does not finish in time", async () => {
  const result = await run(async (c) => {
    await c.pause(1);
    c.do("search", 2);
    await c.until.done({ within: "100ms" });
  });
  assert.equal(result.verdict, "inconclusive");
  assert.match(result.checks[0].message, /100 ms waiting for the actions of c\.do\(\)/);
});

test("c.sleep() with a range takes a time that the seed selects", async () => {
  const times: number[] = [];
  const sleep = (c: Controls) => c.sleep("100ms..200ms").then(() => times.push(c.now));
  for (const seed of [1, 1, 2]) await run(sleep, { seed });
  assert.ok(times.every((time) => time > 100 && time < 200), times.join());
  assert.deepEqual(times.map((time) => time === times[0]), [true, true, false]);
});

test("a call of c.now() fails with a hint", async () => {
  const { checks } = await run((c) => c.now());
  assert.match(checks[0].message, /^c\.now is not a function\. Write c\.now without parentheses/);
});

test("c.expect() shows its limit and its value in the limit's unit", async () => {
  const { checks: [{ check, label, message }] } = await run((c) => c.expect(0.5, "x").below("80%"));
  assert.deepEqual([check, label, message], ["x < 0.8", "x < 80%", "x is 50%"]);
});

test("each run gets a copy of params, and a note for each name that it never read", async () => {
  const params = { sizes: [1], sizse: 2 };
  const result = await run((c) => (c.params["sizes"] as number[]).push(2), { params });
  assert.equal(result.verdict, "pass");
  assert.deepEqual(params.sizes, [1]);
  assert.deepEqual(result.notes!.map(({ message }) => /c\.params\.\w+/.exec(message)![0]), [
    "c.params.sizse",
  ]);
});

test("readParams() parses YAML, and applies the overrides in order", async () => {
  const set = { "params": "{ a: { b: 1 }, l: [1] }", "params.a.c": "2s", "params.l.0": "true" };
  assert.deepEqual(await readParams(set, "x.js"), { a: { b: 1, c: "2s" }, l: [true] });
  for (const invalid of [{ params: "1" }, { "params.a": ".inf" }, { "params.a": "[" }]) {
    await assert.rejects(readParams(invalid, "x.js"), /a valid value for that path/);
  }
  await assert.rejects(readParams({ "cluster.peers": "7" }, "x.js"), /only its params/);
});

for (
  const [kind, listener] of Object.entries({
    listener: () => assert.fail("no peer may crash"),
    "async listener": () => Promise.reject(new Error("no peer may crash")),
  })
) {
  test(`an error in a program's ${kind} fails the run instead of the process`, async () => {
    const result = await run(async (c) => {
      c.cluster.on("peer.down", listener);
      await c.crash(2);
    });
    assert.equal(result.verdict, "fail");
    const { message } = result.checks.find(({ check }) => check === "listener");
    assert.match(message, /^no peer may crash \(programs\.test\.\w+:\d+\)$/);
  });
}
