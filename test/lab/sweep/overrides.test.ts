import assert from "node:assert/strict";
import { test } from "node:test";
import { planSweep } from "../../../src/lab/sweep/mod.ts";
import { combineOverrides } from "../../../src/lab/sweep/overrides.ts";
import { tempDir } from "../../support/temp_dir.ts";

type Overrides = Record<string, string>;

async function paramsWith(set: Overrides, settings: Overrides): Promise<unknown> {
  await using dir = await tempDir();
  await dir.write("rules.mjs", "export default () => ({});");
  await dir.write(
    "s.yaml",
    "scenario: s\ncluster: { policy: rules.mjs }\nparams: { retry: { tries: 0, pause: 0 } }",
  );
  const axes = Object.entries(settings).map(([key, value]) => [{ [key]: value }]);
  const [setting] = await planSweep(["s.yaml"], { cwd: dir.path, axes, set });
  return setting!.schedule.params;
}

test("an axis for a mapping and an axis for a key inside it both take effect", async () => {
  const [inner, outer] = [{ "params.retry.tries": "1" }, { "params.retry": "{ pause: 10 }" }];
  for (const settings of [{ ...inner, ...outer }, { ...outer, ...inner }]) {
    assert.deepEqual(await paramsWith({}, settings), { retry: { tries: 1, pause: 10 } });
  }
});

test("--set adds a key to a mapping that an axis or a later --set replaces", async () => {
  const [inner, outer] = [{ "params.retry.tries": "1" }, { "params.retry": "{ pause: 10 }" }];
  const expected = { retry: { tries: 1, pause: 10 } };
  assert.deepEqual(await paramsWith(inner, outer), expected);
  assert.deepEqual(await paramsWith({ ...inner, ...outer }, {}), expected);
});

test("--set of a key inside a value that is no mapping is rejected", async () => {
  await assert.rejects(
    paramsWith({ "params.retry.tries": "1" }, { "params.retry": "false" }),
    /params\.retry\.tries/,
  );
});

test("if two --set options assign one key, the later one wins", async () => {
  const [inner, outer] = [{ "params.retry.tries": "1" }, { "params.retry": "{ tries: 2 }" }];
  assert.deepEqual(await paramsWith({ ...inner, ...outer }, {}), { retry: { tries: 2 } });
  assert.deepEqual(await paramsWith({ ...outer, ...inner }, {}), { retry: { tries: 1 } });
});

test("a varied key wins over a mapping of --set", async () => {
  const set = { "params.retry.tries": "7", params: "{ retry: { tries: 8, pause: 9 } }" };
  const retry = { tries: 1, pause: 9 };
  assert.deepEqual(await paramsWith(set, { "params.retry.tries": "1" }), { retry });
});

test("--set of a key that a varied mapping contradicts is rejected", async () => {
  await assert.rejects(
    paramsWith({ "params.retry.tries": "7" }, { "params.retry": "{ tries: 1, pause: 9 }" }),
    /params\.retry\.tries has its own option, but params\.retry=.* also sets it/,
  );
});

test("a key can repeat its value in a mapping, to get a column of its own", async () => {
  const settings = { "params.retry.tries": "1", "params.retry": "{ tries: 1, pause: 10 }" };
  assert.deepEqual(await paramsWith({}, settings), { retry: { tries: 1, pause: 10 } });
});

test("two axes that assign different values to one key are rejected", async () => {
  await assert.rejects(
    combineOverrides({}, { "params.retry.tries": "1", params: "{ retry: { tries: 2 } }" }),
    /params\.retry\.tries has its own option, but params=.* also sets it/,
  );
  await assert.rejects(
    combineOverrides({}, { faults: "[{ at: 1s }]", "faults.0.at": "2s" }),
    /faults\.0\.at has its own option/,
  );
});
