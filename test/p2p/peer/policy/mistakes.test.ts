import assert from "node:assert/strict";
import { test } from "node:test";
import { parseScenario } from "../../../../src/lab.ts";
import type { Policy } from "../../../../src/mod.ts";
import { parseRunSpec } from "../../../../src/web/page/opening.ts";
import { tempDir } from "../../../support/temp_dir.ts";
import { startWith } from "./support.ts";

const inTurns: Policy = () => ({ chooseUpload: ({ waiting }) => waiting[0] });

test("createCluster() rejects an invalid policy, and names its module", async () => {
  const mistakes: [unknown, string][] = [
    [() => ({ choseChunk() {} }), '"choseChunk".*chooseChunk'],
    [() => ({ supports: true }), "supports is true, expected a function"],
    [() => {}, "undefined, expected a plain object"],
    [() => Promise.reject(new Error("late")), "must be synchronous"],
    [({ id }) => id === "peer-4" ? assert.fail("no fourth peer") : {}, "no fourth peer"],
  ];
  for (const [policy, why] of mistakes) {
    const message = new RegExp(`policy delegating_policy.mjs: .*${why}`);
    await assert.rejects(startWith(policy as Policy), { code: "invalid_option", message });
  }
});

test("createCluster() rejects a missing module and ineffective options", async () => {
  const mistakes: [object, RegExp][] = [
    [{ policy: "missing.mjs" }, /missing.mjs does not exist/],
    [{ policy: "data:text/javascript,export default () => ({})" }, /a local module/],
    [{ policy: undefined, params: {} }, /the module that receives "params"/],
    [{ limits: { uploads: 2 } }, /limits.uploads has no effect/],
  ];
  for (const [options, message] of mistakes) {
    await assert.rejects(startWith(inTurns, options), { code: "invalid_option", message });
  }
});

test("limit() rejects upload slots under chooseUpload(), and changes nothing", async () => {
  await using cluster = await startWith(inTurns);
  await assert.rejects(cluster.peer(1).limit({ uploads: 1, downloads: 1 }), /has no effect/);
  assert.deepEqual((await cluster.peer(1).status()).limits, {});
});

test("a hook that throws or returns nonsense crashes its peer with the module's name", async () => {
  const mistakes: [string, unknown, string][] = [
    ["chooseChunk", () => assert.fail("broken"), "broken"],
    ["chooseChunk", () => ({ index: 9, copies: 1 }), "expected an element of chunks"],
    ["chooseUpload", ({ waiting }) => waiting[0].id, "expected an element of waiting"],
    ["chooseUpload", () => Promise.resolve(), "must be synchronous"],
  ];
  for (const [name, hook, why] of mistakes) {
    const files = { "peer-2": { "a.txt": "text" } };
    await using cluster = await startWith(() => ({ [name]: hook }), { files });
    const message = new RegExp(
      `${name}\\(\\) of the policy delegating_policy.mjs failed: .*${why}`,
    );
    await assert.rejects(
      cluster.peer(3).download("a.txt"),
      ({ cause }: Error) => message.test(String(cause)),
    );
  }
});

test("tracker() reports a failed supports() instead of a veto", async () => {
  await using cluster = await startWith(() => ({ supports: () => assert.fail("broken") }), {
    voters: 3,
  });
  await assert.rejects(cluster.tracker(), /supports\(\) of the policy .* failed: broken/);
});

test("a scenario from a web page or without a folder loads no policy", async () => {
  await using dir = await tempDir();
  const path = await dir.write("p.mjs", "globalThis.wasLoaded = true; export default () => ({});");
  const cluster = { policy: path };
  for (const part of [{ cluster }, { without: { rule: "x", cluster, fails: "agreed" } }]) {
    const text = JSON.stringify({ scenario: "s", ...part });
    await assert.rejects(parseRunSpec({ text, seed: "1" }), /cannot run in the browser/);
  }
  assert.ok(!("wasLoaded" in globalThis));
  await parseScenario(JSON.stringify({ scenario: "s", cluster }), { folder: dir.path });
  assert.ok("wasLoaded" in globalThis);
});
