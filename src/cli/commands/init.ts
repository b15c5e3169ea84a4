// `troupe init`: creates the sample files for a new project.

import type { Command } from "commander";
import { existsSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { dirname, join, relative } from "node:path";
import { makeFolder } from "../../actors/runtime/threads/disk/make_folder.ts";
import { shellWord } from "../shell.ts";
import { UsageError } from "../errors.ts";
import { EXIT } from "../exit_codes.ts";
import type { Io } from "../io.ts";
import { resolveOutputFolder } from "../paths.ts";
import { sampleFilesOf } from "../sample_files.ts";
import { jsonLine } from "../text/json.ts";
import type { CliCommand } from "./command.ts";

const PEERS = 5;

const SCENARIO = `scenario: failover
teaches: When the tracker (leader) crashes, the peers elect a new one within two election timeouts.
cluster: { peers: ${PEERS} }
faults:
  - { at: 1s..1.2s, do: crash, who: tracker }
  - { at: 3s, do: partition, who: [tracker], for: 1s }
expect:
  always: [one-winner-per-epoch, votes-backed]
  eventually: { agreed: 2s }
  stats: { failover.win.max: "< 600ms" }
until: 6s
`;

const COUNTER = `import { actor } from "troupe/actor";

export const counter = actor(() => {
  let n = 0;
  return { add: (by) => n += by };
});
`;

const MAIN = `import { child, createSystem, supervisor } from "troupe/actor";
import { counter } from "./counter.mjs";

const root = supervisor({ intensity: 3, periodMs: 5_000 }, [
  child({ id: "counter", start: counter, name: "counter" }),
]);
// After more than 3 restarts in 5 s, the process exits so that a process manager can restart it.
const system = await createSystem({ root, onGiveUp: "exit" });
console.log(await system.registry.via("counter").ask.add(1));
await system.shutdown();
`;

const TEST = `import assert from "node:assert/strict";
import { test } from "node:test";
import { everySeed } from "troupe/testing";
import { counter } from "./counter.mjs";

test("never returns the same number twice, even if the counter is paused", () =>
  everySeed(async (world) => {
    const { ask } = await world.spawn(counter, undefined, { name: "counter" });
    const [first, second] = await Promise.all([ask.add(1), ask.add(1)]);
    assert.notEqual(first, second);
  }, { faults: true }));
`;

export const init: CliCommand = {
  examples: [
    ["troupe init", "create the sample files in the current directory"],
    [
      "troupe init lab && cd lab && troupe up --share files",
      "create the files in a new directory and start a cluster that shares them",
    ],
  ],
  configure: (command: Command) =>
    void command.argument(
      "[dir]",
      "directory in which to create the files (default: the current directory)",
    ),
  async run(_options, { io, json, quiet, args: [dir = "."] }) {
    const folder = await resolveOutputFolder("dir", dir, io.cwd);
    const files = listProjectFiles().map(([path, text]) => [join(folder, path), text] as const);
    const existing = files.find(([path]) => existsSync(path));
    if (existing !== undefined) {
      throw new UsageError(
        `${relative(io.cwd, existing[0])} already exists; no files were written`,
        {
          hint: "Choose another directory: troupe init <dir>",
        },
      );
    }
    for (const [path, text] of files) {
      makeFolder(dirname(path));
      await writeFile(path, text, { flag: "wx" });
    }
    const made = files.map(([path]) => relative(io.cwd, path));
    io.stdout.write(json ? jsonLine({ folder, files: made }) : `${made.join("\n")}\n`);
    if (!json && !quiet) io.stderr.write(nextSteps(relative(io.cwd, folder), io));
    return EXIT.ok;
  },
};

/** `folder` is relative to the working directory. */
function nextSteps(folder: string, { called, runtime }: Io): string {
  const at = (path: string): string => shellWord(join(folder, path).replace(/^-/, "./-"));
  const runs = runtime.startsWith("deno") ? "deno run -A" : "node";
  return `
Try:
  ${called} run ${at("failover.yaml")}
  ${called} up --share ${at("files")}
In a troupe checkout, or in a project with troupe installed, also try:
  ${runs} ${at("actors/main.mjs")}
  ${called} test ${at("actors/counter.test.mjs")} --seeds 100
`;
}

/** Returns the relative path and the contents of every file that `troupe init` creates. */
function listProjectFiles(): [path: string, text: string][] {
  const shared = Array.from(
    { length: PEERS },
    (_, index) =>
      sampleFilesOf(index + 1, PEERS).map(([name, text]): [string, string] => [
        join("files", `peer-${index + 1}`, name),
        text,
      ]),
  ).flat();
  const program = Object.entries({
    "counter.mjs": COUNTER,
    "main.mjs": MAIN,
    "counter.test.mjs": TEST,
  })
    .map(([name, text]): [string, string] => [join("actors", name), text]);
  return [["failover.yaml", SCENARIO], ...program, ...shared];
}
