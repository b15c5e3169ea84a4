// `troupe play`: writes a web page that simulates a cluster, and opens it.

import { InvalidArgumentError } from "commander";
import { readFile, stat } from "node:fs/promises";
import { relative } from "node:path";
import { writeWhole } from "../../../lab/run_folder/write_whole.ts";
import type { Schedule } from "../../../lab/scenario/mod.ts";
import type { RunSpec } from "../../../web/page/source.ts";
import { UsageError } from "../../errors.ts";
import { EXIT } from "../../exit_codes.ts";
import { resolveUserPath } from "../../paths.ts";
import { integerParser } from "../../parser/parse_options.ts";
import { jsonLine } from "../../text/json.ts";
import type { CliCommand } from "../command.ts";
import { checkPageFile } from "./output_file.ts";
import { RUN_ARGUMENT_HELP } from "./run_argument.ts";

/**
 * The default output file, in the working directory. Sandboxed browsers may be unable to read
 * hidden or temporary folders.
 */
const DEFAULT_PAGE_FILE = "troupe-play.html";

interface PlayOptions {
  readonly seed?: number;
  readonly out?: string;
  readonly site?: string;
}

export const play: CliCommand = {
  examples: [
    ["troupe play", "open a simulated cluster of five peers"],
    [
      "troupe play examples/scenarios/tracker_crash.yaml --out page.html",
      "save a scenario as a self-contained web page",
    ],
    [
      "troupe play latest",
      "open the newest run at its worst seed",
    ],
  ],
  needsNoCleanup: true,
  configure(command) {
    command
      .argument(
        "[scenario|run]",
        `scenario file or saved run to open (default: a new cluster of five peers). ${RUN_ARGUMENT_HELP}`,
      )
      .option(
        "--seed <n>",
        "random seed (default: the seed of the scenario or run)",
        integerParser(0, 2 ** 31),
      )
      .option(
        "-o, --out <file>",
        `write the page to this file without opening it (default: write and open ${DEFAULT_PAGE_FILE})`,
      )
      .option(
        "--site <url>",
        "URL at which you host the generated web page. The page's Share button creates links to this URL.",
        parseSiteOption,
      );
  },
  async run(options, { io, args, json }) {
    const { seed, out, site } = options as PlayOptions;
    const { playPage } = await import("../../../web/page/write_page.ts");
    const start = await loadRunSpec(io.cwd, args[0], seed);
    const path = resolveUserPath(io.cwd, out ?? DEFAULT_PAGE_FILE);
    await checkPageFile(path, "page");
    const page = await playPage(start, site === undefined ? {} : { site });
    await writeWhole(path, page);
    const opened = out === undefined && await io.open(path);
    if (json) io.stdout.write(jsonLine({ page: path, bytes: Buffer.byteLength(page), opened }));
    else {
      io.stdout.write(
        `${path}${out === undefined && !opened ? ": open it in a browser" : ""}\n`,
      );
    }
    return EXIT.ok;
  },
};

/** Validates an HTTP or HTTPS URL and returns it without its fragment. */
function parseSiteOption(text: string): string {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url === undefined || !/^https?:$/.test(url.protocol)) {
    throw new InvalidArgumentError("Expected a URL such as https://example.com/play.html.");
  }
  return `${url.origin}${url.pathname}${url.search}`;
}

/**
 * Returns the scenario and seed with which the page starts.
 *
 * @param fileOrRun a scenario file or a saved run. Default: a built-in scenario with five peers.
 */
async function loadRunSpec(
  cwd: string,
  fileOrRun: string | undefined,
  seed?: number,
): Promise<RunSpec> {
  if (fileOrRun === undefined) {
    const { FIVE_PEERS } = await import("../../../web/page/write_page.ts");
    return { text: FIVE_PEERS, seed: String(seed ?? 1) };
  }
  const path = resolveUserPath(cwd, fileOrRun);
  const isFile = await stat(path).then((found) => found.isFile(), () => false);
  return isFile || /\.(ya?ml|json|[jt]s)$/.test(fileOrRun)
    ? await loadFromScenarioFile(cwd, relative(cwd, path), seed)
    : await loadFromSavedRun(cwd, fileOrRun, seed);
}

async function loadFromScenarioFile(cwd: string, name: string, seed?: number): Promise<RunSpec> {
  const path = resolveUserPath(cwd, name);
  const { isCode } = await import("../../../lab/programs/load_scenario.ts");
  if (isCode(path)) {
    throw new UsageError(`${name} is a scenario written in code, which the web UI cannot run`, {
      hint: `Run it with troupe run ${name}, then open the result with troupe play latest`,
    });
  }
  const { findScenarioFiles } = await import("../../lab/scenario_files.ts");
  // Called only to check that the file exists. If the file is missing, the call throws an error
  // that suggests a similar name.
  await findScenarioFiles([name], cwd);
  const { readScenario } = await import("../../../lab/scenario/mod.ts");
  const { decodeScenarioText } = await import("../../../lab/scenario/read_scenario.ts");
  // Validate the scenario now, so that errors appear in the terminal instead of the browser.
  const { schedule, runs, without } = await readScenario(path, { name });
  checkPlayable(schedule, name);
  if (without !== undefined) checkPlayable(without.schedule, name);
  return {
    text: decodeScenarioText(await readFile(path), name),
    seed: String(seed ?? runs.seed ?? 1),
    // A scenario can define a `without` variant, which disables a safety rule to show the resulting
    // failure. If there is such a variant, the page plays it first.
    without: without !== undefined,
  };
}

async function loadFromSavedRun(cwd: string, what: string, wanted?: number): Promise<RunSpec> {
  const { findRun } = await import("../../../lab/run_folder/read.ts");
  const { createRunSpec } = await import("../../../web/page/embedded_run.ts");
  const folder = await findRun(cwd, what);
  const [schedule, results, summary] = await Promise.all([
    folder.schedule(),
    folder.results(),
    folder.summary(),
  ]);
  checkPlayable(schedule, folder.id);
  const seed = wanted === undefined ? summary?.worst ?? results[0]?.seed ?? "1" : String(wanted);
  return await createRunSpec(schedule, seed, results.find((result) => result.seed === seed));
}

/** @throws UsageError for a user's system or policy, whose code the browser cannot load */
function checkPlayable({ system, cluster }: Schedule, name: string): void {
  if (system === undefined && cluster.policy === undefined) return;
  const what = system === undefined ? "uses a policy" : "tests your own system";
  throw new UsageError(`${name} ${what}, which the web UI cannot run`, {
    hint: "Run the scenario with troupe run, then view the result with troupe report --open",
  });
}
