import assert from "node:assert/strict";
import { test } from "node:test";
import { findScenarioFiles } from "../../../src/cli/lab/scenario_files.ts";
import { resolvePolicyOptions } from "../../../src/cli/up/policy.ts";
import { parseScenario } from "../../../src/lab.ts";
import { readParams } from "../../../src/lab/programs/params.ts";
import { tempDir } from "../../support/temp_dir.ts";

async function paramsOf(params: string, set: Record<string, string> = {}) {
  await using dir = await tempDir();
  await dir.write("rules.mjs", "export default () => ({});");
  const text = `scenario: s\ncluster: { policy: rules.mjs }\nparams: ${params}`;
  return (await parseScenario(text, { set, folder: dir.path })).schedule.params;
}

test("a merge key merges, in a file and in the values of --set and --param", async () => {
  const text = "{ a: &base { x: 1, y: 2 }, b: { <<: *base, y: 3 } }";
  const merged = { a: { x: 1, y: 2 }, b: { x: 1, y: 3 } };
  assert.deepEqual(await paramsOf(text), merged);
  assert.deepEqual(await paramsOf("{ all: 0 }", { "params.all": text }), { all: merged });
  assert.deepEqual(await readParams({ params: text }, "p.js"), merged);
  const { params } = await resolvePolicyOptions({ policy: "p.js", param: [`all=${text}`] }, ".");
  assert.deepEqual(params, { all: merged });
});

test("an unknown tag is an error, in a file and in the values of --set and --param", async () => {
  await assert.rejects(paramsOf("{ a: !leader x }"), /!leader/);
  await assert.rejects(paramsOf("{ a: 0 }", { "params.a": "!leader" }), /!leader/);
  await assert.rejects(readParams({ "params.a": "!leader" }, "p.js"), /!leader/);
  await assert.rejects(resolvePolicyOptions({ policy: "p.js", param: ["a=!x"] }, "."), /--param/);
});

test("--set keeps the other fields under a numeric key, an alias and a merge key", async () => {
  const changed = { x: 9, y: 2 };
  assert.deepEqual(await paramsOf('{ a: { "1": { x: 1, y: 2 } } }', { "params.a.1.x": "9" }), {
    a: { 1: changed },
  });
  const set = { "params.a": '{ "1": { x: 1, y: 2 } }', "params.a.1.x": "9" };
  assert.deepEqual(await readParams(set, "p.js"), { a: { 1: changed } });
  for (const b of ["*base", "{ <<: *base }"]) {
    assert.deepEqual(
      await paramsOf(`{ a: &base { in: { x: 1, y: 2 } }, b: ${b} }`, { "params.b.in.x": "9" }),
      { a: { in: { x: 1, y: 2 } }, b: { in: changed } },
    );
  }
});

test("--set changes a merged parameter, and the aliases of an anchored value", async () => {
  assert.deepEqual(await paramsOf("{ <<: { a: 1, b: 2 } }", { "params.a": "9" }), { a: 9, b: 2 });
  assert.deepEqual(await paramsOf("{ a: &n 1, b: *n }", { "params.a": "9" }), { a: 9, b: 9 });
});

test("--set gives the same result in any order, also through aliases and merge keys", async () => {
  const params = "{ z: &z { in: { x: 0, y: 0, w: 0 } }, b: &b { <<: *z }, a: *b }";
  const set = [["params.a.in.w", "3"], ["params.b.in.y", "2"], ["params.z.in.x", "1"]];
  for (const order of [set, set.toReversed(), [...set.slice(1), set[0]!]]) {
    assert.deepEqual(await paramsOf(params, Object.fromEntries(order)), {
      z: { in: { x: 1, y: 0, w: 0 } },
      b: { in: { x: 1, y: 2, w: 0 } },
      a: { in: { x: 1, y: 2, w: 3 } },
    });
  }
});

test("--set can replace an anchored mapping, which can have many aliases", async () => {
  const params = `{ a: &a { x: 1 }, b: [${Array(150).fill("{ <<: *a }")}] }`;
  assert.deepEqual(await paramsOf(params, { "params.a": "{ y: 2 }" }), {
    a: { y: 2 },
    b: Array(150).fill({ y: 2 }),
  });
});

test("a folder search omits the module of the key system, and not one in a comment", async () => {
  await using dir = await tempDir();
  await dir.write("a.yaml", "# system: other.scenario.js\nsystem:\n  my store.scenario.js\n");
  await dir.write("my store.scenario.js", "");
  await dir.write("other.scenario.js", "");
  assert.deepEqual(await findScenarioFiles(["."], dir.path), ["a.yaml", "other.scenario.js"]);
});
