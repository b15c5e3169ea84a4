import { cp } from "node:fs/promises";
import { extname, join } from "node:path";
import { RunFolder, type VerdictFile } from "../../../src/lab/run_folder/mod.ts";
import type { Summary } from "../../../src/lab/summary/summarise.ts";
import { type Ran, run } from "../../cli/fake_io.ts";
import { type TempDir, tempDir } from "../../support/temp_dir.ts";
import { setHook } from "./run_hook.ts";

export const IMPORT_HOOK = `import { callHook } from "${new URL(
  `./run_hook${extname(import.meta.url)}`,
  import.meta.url,
)}";`;
const TROUPE = new URL(`../../../src/mod${extname(import.meta.url)}`, import.meta.url);

/** A run of this system takes a few milliseconds. Its result depends on the seed and every file. */
export const FILES = {
  "s.yaml": `scenario: tiny
system: ./system.mjs
params: { size: 1, part: part, failing: 0 }
until: 10ms
measure: [value.mean]
expect: { stats: { value.n: ">= 3" } }
`,
  "system.mjs": `import { fromModule, supervisor } from "${TROUPE}";
import { readFileSync } from "node:fs";
${IMPORT_HOOK}
import imported from "./imported.mjs";
const hidden = Number(readFileSync(new URL("hidden.txt", import.meta.url), "utf8"));
export const locate = (params) => new URL(\`./\${params.part}.mjs\`, import.meta.url);
export const root = supervisor({}, []);
export function work(run) {
  if (callHook()) return run.system.spawn(fromModule(locate(run.params)));
  const { size, failing } = run.params;
  run.record("value", run.random.next() * size + imported + (size === 1 ? hidden : 0));
  if (size === failing) throw "failed on purpose";
}
`,
  "imported.mjs": "export default 0;",
  "hidden.txt": "0",
  "part.mjs": "",
};

/** Each project has its own paths, so this process imports its modules again. */
export async function createProject(changes: Record<string, string> = {}): Promise<TempDir> {
  const dir = await tempDir();
  for (const [name, text] of Object.entries({ ...FILES, ...changes })) await dir.write(name, text);
  return dir;
}

export async function copyRuns(from: TempDir, to: TempDir): Promise<void> {
  await cp(join(from.path, ".troupe"), join(to.path, ".troupe"), {
    recursive: true,
    filter: (path) => !path.endsWith("latest"),
  });
}

/**
 * Runs a command line in this process, and counts the runs. `onRun` is called at the
 * start of each. If it returns `"load part"`, the run spawns an actor from part.mjs.
 */
export async function troupe(
  { path: cwd }: TempDir,
  line: string,
  onRun: (count: number, interrupt: () => void) => unknown = () => {},
): Promise<Ran & { readonly runs: number }> {
  let runs = 0;
  let interrupt: () => void;
  using _hook = setHook(() => onRun(++runs, interrupt));
  const ran = await run(line.split(" "), {
    cwd,
    stopper: (stop) => interrupt = () => stop("SIGINT"),
  });
  return { ...ran, runs };
}

export function parseLines(
  { stdout }: Ran,
): (VerdictFile & { folder: string; summary?: Summary })[] {
  return stdout.split("\n").filter(Boolean).map((line) => JSON.parse(line));
}

/** Returns what a command with `--json` printed and saved, without times and paths. */
export async function describeSweep({ path: cwd }: TempDir, ran: Ran): Promise<unknown> {
  const settings = parseLines(ran).map(async ({ folder, verdict, seeds, thresholds, summary }) => {
    const saved = new RunFolder(join(cwd, folder));
    return {
      verdict,
      seeds,
      thresholds,
      summary: { ...summary, tookMs: 0 },
      results: (await saved.results()).map((result) => ({ ...result, tookMs: 0 })),
      traces: (await saved.tracedSeeds()).map((seed) => [seed, [...saved.events(seed)]]),
    };
  });
  return { code: ran.code, settings: await Promise.all(settings) };
}
