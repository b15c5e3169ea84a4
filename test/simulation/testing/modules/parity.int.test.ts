// The copies of modules rely on undocumented arguments of the runtime's loader, so CI runs this file
// on every supported runtime.

import assert from "node:assert/strict";
import { test } from "node:test";
import { PROGRAMS } from "./programs.ts";
import { createProject, IMPORT_ACTOR, IMPORTS, ON_DENO, runMain } from "./project.ts";

const ACTOR = `${IMPORT_ACTOR}
import run from "./main.js";
export default actor((ctx) => ({ run: () => run(ctx) }));`;

const NAMES = Object.keys(PROGRAMS);

const SETTLE = "(call) => call.then((value) => ({ value }), (error) => ({ error: error.message }))";

/** One real thread imports all programs, because each thread takes long to start. */
const DRIVER = `${IMPORT_ACTOR}
const run = async (ctx, i) => (await import("./" + i + "/main.js")).default(ctx);
export default actor((ctx) => ({ run: (i) => (${SETTLE})(run(ctx, i)) }));`;

/** Prints the results of each program in a real thread, and in two simulated threads. */
const MAIN = `${IMPORTS}
const spawn = (host, path) =>
  host.spawn(fromModule(new URL(path, import.meta.url)), undefined, { placement: "thread" });
const settle = ${SETTLE};
const system = await createSystem({ onCrash: false });
const driver = await spawn(system, "driver.mjs");
const results = [];
for (let i = 0; i < ${NAMES.length}; i++) {
  const world = await simulate({ seed: 1 });
  const runCopy = () => settle(spawn(world, i + "/actor.js").then((ref) => ref.ask.run()));
  results.push([await driver.ask.run(i), await runCopy(), await runCopy()]);
  await world.close();
}
await system.shutdown();
console.log(JSON.stringify(results));`;

/** Returns whether a real thread may refuse the program `name`. All others must give a value. */
function mayFail(name: string): boolean {
  // With troupe's configuration, Deno does not look for packages in `node_modules`.
  if (/conditions of a package|side effects/.test(name)) return ON_DENO;
  return /missing export$|cannot find|its extension|assertion/.test(name);
}

const SETUPS = [
  { title: "by default", flags: [], env: {} },
  ...ON_DENO ? [] : [
    { title: "with --import", flags: ["--import=data:text/javascript,"], env: {} },
    { title: "under tsx", flags: [`--import=${import.meta.resolve("tsx")}`], env: {} },
    { title: "under coverage", flags: [], env: { NODE_V8_COVERAGE: "coverage" } },
  ],
];

for (const { title, flags, env } of SETUPS) {
  test(`a simulated thread loads modules as a real thread does, ${title}`, async () => {
    const files = NAMES.flatMap((name, i) =>
      Object.entries({
        "package.json": '{ "type": "module" }',
        "actor.js": ACTOR,
        ...PROGRAMS[name],
      })
        .map(([path, text]) => [`${i}/${path}`, text])
    );
    await using dir = await createProject({
      "main.mjs": MAIN,
      "driver.mjs": DRIVER,
      ...Object.fromEntries(files),
    });
    const { stdout, stderr } = await runMain(dir, flags, env);
    const differences = JSON.parse(stdout).flatMap((results, i: number) => {
      const outcomes = new Set(results.map((one) => one.error ? "error" : JSON.stringify(one)));
      const isRight = outcomes.size === 1 && (!outcomes.has("error") || mayFail(NAMES[i]));
      return isRight ? [] : `${NAMES[i]}: ${JSON.stringify(results)}`;
    });
    assert.deepEqual(differences, []);
    assert.doesNotMatch(stderr, /simulat|node:internal/);
  });
}
