import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import process from "node:process";
import { describe, it } from "node:test";
import { fileURLToPath } from "node:url";
import { tempDir } from "./temp_dir.ts";

const versions: Tree = {
  "package.json": ['{ "version": "0.1.0" }'],
  "deno.json": ['{ "version": "0.1.0" }'],
};
const refused: Record<string, readonly string[]> = {};
let refusal: ReturnType<typeof purity> | undefined;

describe("scripts/purity.mjs rejects", () => {
  refuses("direct use of time, randomness and timers in pure layers", {
    "src/p2p/peer/a.ts": [
      "export const a = [Date.now(), new Date(), performance.now(), Math.random()];",
      "setTimeout(() => {}, 1);",
      "queueMicrotask(() => {});",
      "export const b = globalThis['setInterval'];",
      "export const c = crypto.randomUUID();",
      "const { random } = Math;",
      "AbortSignal.timeout(1);",
    ],
  }, [
    /^src\/p2p\/peer\/a.ts:1: uses Date/m,
    /^src\/p2p\/peer\/a.ts:1: uses performance/m,
    /^src\/p2p\/peer\/a.ts:1: uses Math.random/m,
    /^src\/p2p\/peer\/a.ts:2: uses setTimeout/m,
    /^src\/p2p\/peer\/a.ts:3: uses queueMicrotask/m,
    /^src\/p2p\/peer\/a.ts:4: uses globalThis.setInterval/m,
    /^src\/p2p\/peer\/a.ts:5: uses crypto.randomUUID/m,
    /^src\/p2p\/peer\/a.ts:6: passes Math as a value/m,
    /^src\/p2p\/peer\/a.ts:7: uses AbortSignal.timeout/m,
  ]);

  refuses("imports of platform modules and of comlink's code", {
    "src/p2p/sharing/a.ts": ['import "node:fs";', 'export type T = import("node:os").CpuInfo;'],
    "src/p2p/sharing/b.ts": ['import { wrap } from "comlink";', "wrap;"],
  }, [
    /^src\/p2p\/sharing\/a.ts:1: imports node:fs/m,
    /^src\/p2p\/sharing\/a.ts:2: imports node:os/m,
    /^src\/p2p\/sharing\/b.ts:1: imports comlink/m,
  ]);

  refuses("imports that violate the layering, including type imports", {
    "src/actors/a.ts": ['import type { B } from "./registry/mod.ts";', "export type A = B;"],
    "src/distributed/election/a.ts": ['export { b } from "../../actors/b.ts";'],
    "src/actors/runtime/threads/a.ts": ['await import("../../../simulation/b.ts");'],
    "src/p2p/peer/b.ts": ['import "../../../workers/peer.ts";', 'import "../../mod.ts";'],
    "src/keys/router/a.ts": ['import "../../distributed/net/b.ts";'],
    "src/attic/a.ts": ["export {};"],
  }, [
    /^src\/actors\/a.ts:1: imports src\/actors\/registry\/mod.ts: .* may not depend on src\/actors\/registry/m,
    /^src\/distributed\/election\/a.ts:1: imports src\/actors\/b.ts: src\/distributed\/election imports nothing/m,
    /^src\/actors\/runtime\/threads\/a.ts:1: .*may not depend on src\/simulation/m,
    /^src\/p2p\/peer\/b.ts:1: imports workers\/peer.ts: src\/ may import only/m,
    /^src\/p2p\/peer\/b.ts:2: imports src\/mod.ts, but a layer may not import an entry/m,
    /^src\/keys\/router\/a.ts:1: .*only src\/keys\/replicas may/m,
    /^src\/attic\/a.ts:1: is in a folder that scripts/m,
  ]);

  const parts = [
    "actors",
    "simulation",
    "distributed/net",
    "keys",
    "p2p/cluster",
    "lab",
    "web/page",
    "cli",
  ];
  for (const [i, part] of parts.slice(0, -1).entries()) {
    const later = parts.slice(i + 1);
    const toSrc = "../".repeat(part.split("/").length);
    refuses(
      `imports from src/${part} of any later part`,
      { [`src/${part}/down.ts`]: later.map((other) => `import "${toSrc}${other}/b.ts";`) },
      later.map((other) => RegExp(`^src/${part}/down.ts:.* may not depend on src/${other}$`, "m")),
    );
  }

  for (
    const [folder, ...forbidden] of [
      ["core", "election", "cluster", "system", "run"],
      ["election", "core", "cluster", "system", "fuzz"],
      ["cluster", "system", "scenario"],
      ["system", "cluster", "summary"],
    ]
  ) {
    refuses(
      `imports from src/lab/${folder} against the layers of the lab`,
      { [`src/lab/${folder}/up.ts`]: forbidden.map((other) => `import "../${other}/b.ts";`) },
      forbidden.map((other) =>
        RegExp(`^src/lab/${folder}/up.ts:.* imports src/lab/${other}/b.ts: .* may not depend`, "m")
      ),
    );
  }

  for (const folder of ["cell", "codec", "refs"]) {
    refuses(`imports of node/ from ${folder}/, including types`, {
      [`src/actors/${folder}/up.ts`]: ['export type { B } from "../node/b.ts";'],
    }, [RegExp(`^src/actors/${folder}/up.ts:1: .* may not depend on node/`, "m")]);
  }

  refuses("imports for side effects that a compiler may drop", {
    "src/lab/setup.ts": [
      'export {} from "./b.ts";',
      'import {} from "./b.ts";',
      'import { type B } from "./b.ts";',
    ],
  }, [1, 2, 3].map((line) => RegExp(`^src/lab/setup.ts:${line}: names no value`, "m")));

  refuses("imports of actor internals from the file-sharing peers", {
    "src/p2p/peer/c.ts": ['import "../../actors/cell/actor_cell.ts";'],
    "src/p2p/sharing/c.ts": ['import "../../actors/host.ts";'],
  }, [
    /^src\/p2p\/peer\/c.ts:1: imports src\/actors\/cell\/actor_cell.ts, which is internal/m,
    /^src\/p2p\/sharing\/c.ts:1: imports src\/actors\/host.ts, which is internal/m,
  ]);

  refuses("import cycles, and platform imports in the simulation", {
    "src/actors/x.ts": ['import { b } from "./y.ts";', "export const a = () => b;"],
    "src/actors/y.ts": ['import { c } from "./z.ts";', "export const b = () => c;"],
    "src/actors/z.ts": ['import { a } from "./x.ts";', "export const c = () => a;"],
    "src/p2p/cluster/simulated_cluster.ts": ['import "../../actors/runtime/core/a.ts";'],
    "src/actors/runtime/core/a.ts": ['import "./platform.ts";', 'import "node:os";'],
    "src/actors/runtime/core/platform.ts": ['import "node:os";'],
  }, [
    /^src\/actors\/z.ts:1: creates an import cycle: src\/actors\/x.ts -> .*y.ts -> .*z.ts -> src\/actors\/x.ts/m,
    /^src\/actors\/runtime\/core\/a.ts:2: imports node:os, but simulated clusters load this/m,
  ]);

  refuses("a large cycle of type imports, and a listed cycle whose size has changed", {
    ...typeCycle("src/lab", "ring", 7),
    ...typeCycle("src/actors/cell", "actor_cell", 20),
    ...typeCycle("src/keys/keeper", "keeper", 2),
  }, [
    /^src\/lab\/ring.ts:1: is in a cycle of 7 files, .* src\/lab\/ring6.ts$/m,
    /^src\/actors\/cell\/actor_cell.ts:1: is in a cycle of 20 files/m,
    /^src\/keys\/keeper\/keeper.ts:1: is in a cycle of only 2 files: lower or remove/m,
  ]);

  refuses("a facade module that contains logic", {
    "src/lab/mod.ts": ['export * from "./a.ts";', "export const b = 1;"],
    "src/mod.ts": ['import { a } from "./lab/a.ts";', "export { a };"],
  }, [/^src\/lab\/mod.ts:2: is not a re-export/m, /^src\/mod.ts:1: .*\n^src\/mod.ts:2: /m]);

  refuses("functions that outlive what they are made for", {
    "src/actors/kept.ts": [
      "export const a = (n: number) => ({ get n() { return n; } });",
      "export const b = (of: { f?: () => number }) => void (of.f = () => 1);",
      "export const c = (of: { f?: () => number }, f: () => number) => void (of.f = f);",
    ],
  }, [
    /^src\/actors\/kept.ts:1: is a getter in an object literal/m,
    /^src\/actors\/kept.ts:2: sets a field/m,
  ]);

  refuses("files without a header comment", {
    "src/web/live/none.ts": ["export {};"],
    "src/web/live/half.tsx": ["// Without an end", "", "export {};"],
    "src/web/live/glued.ts": ["// Of the next line.", "export {};"],
  }, [
    /^src\/web\/live\/none.ts:1: has no header/m,
    /^src\/web\/live\/half.tsx:1: has no header/m,
    /^src\/web\/live\/glued.ts:1: has no header/m,
  ]);

  refuses("TODOs without an issue, mismatched versions and machine-specific paths", {
    "src/lab/a.ts": ["export {};", `// ${"TO"}DO later`, "// as \u00a71.2 says"],
    "deno.json": ['{ "version": "0.2.0" }'],
    "README.md": [`see ${"/wo"}rk/main/x`, `from https://${"registry."}npmjs.org/comlink`],
  }, [
    /^src\/lab\/a.ts:2: TODO has no issue number/m,
    /^src\/lab\/a.ts:3: cites a section/m,
    /^deno.json:1: version 0.2.0 differs from 0.1.0/m,
    /^README.md:1: contains a machine-specific path/m,
    /^README.md:2: contains a package registry's host/m,
  ]);
});

describe("scripts/purity.mjs accepts", () => {
  it("names that only resemble forbidden globals", async () => {
    const { code, output } = await purity({
      "src/actors/clock.ts": [
        "// A clock.\n",
        'import type { Remote } from "comlink";',
        "// Date.now() and setTimeout() are for others; TODO(#12)",
        "export interface Clock { setTimeout(fn: () => void, ms: number): Remote<Date>; }",
        "export const use = (clock: Clock) => clock.setTimeout(() => {}, Math.max(1, 2));",
        'export const text = "Math.random()";',
        "export const isDate = (value: unknown): boolean => value instanceof Date;",
        "export const format = (time: number): string => new Date(time).toISOString();",
        "queueMicrotask(() => {});",
      ],
      "src/p2p/peer/mod.ts": ['export type { Clock } from "../../actors/clock.ts";'],
      "src/actors/runtime/threads/a.ts": [
        "// Asks the platform,\n// as it may.\n",
        'import "node:fs";',
        "Date.now();",
        'import "../../a.ts";',
      ],
      "workers/peer.ts": [
        'import "../src/actors/runtime/threads/a.ts";',
        "setTimeout(() => {}, 1);",
      ],
    });
    assert.equal(output, "purity: 6 files, 0 violations\n");
    assert.equal(code, 0);
  });
});

type Tree = Readonly<Record<string, readonly string[]>>;

/** All rejected trees share one run, because loading the compiler dominates the time. */
function refuses(what: string, tree: Tree, expected: readonly RegExp[]): void {
  Object.assign(refused, tree);
  it(what, async () => {
    const { code, output } = await (refusal ??= purity(refused));
    assert.equal(code, 1, output);
    for (const line of expected) assert.match(output, line);
  });
}

/** Runs the check on a temporary folder that contains `tree`. */
async function purity(tree: Tree): Promise<{ code: number | null; output: string }> {
  await using dir = await tempDir();
  for (const [file, lines] of Object.entries({ ...versions, ...tree })) {
    await dir.write(file, lines.join("\n"));
  }
  const isSource = import.meta.url.endsWith(".ts");
  const script = new URL(`${isSource ? "" : "../"}../../scripts/purity.mjs`, import.meta.url);
  const args = [
    ...("deno" in process.versions ? ["run", "-A"] : []),
    fileURLToPath(script),
    dir.path,
  ];
  return await new Promise((resolve) => {
    const child = execFile(process.execPath, args, (_error, out, err) => {
      resolve({ code: child.exitCode, output: err + out });
    });
  });
}

/** Returns `size` files, each of which imports the types of the next. */
function typeCycle(folder: string, name: string, size: number): Tree {
  const files = Array.from({ length: size }, (_, i) => `${name}${i || ""}.ts`);
  return Object.fromEntries(files.map((file, i) => [
    `${folder}/${file}`,
    [`import type { Next } from "./${files[(i + 1) % size]}";`],
  ]));
}
