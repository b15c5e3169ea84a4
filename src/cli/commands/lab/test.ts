// `troupe test`: runs a file of simulated tests with new seeds.

import { readFile, stat } from "node:fs/promises";
import { createRequire } from "node:module";
import { dirname, join, resolve } from "node:path";
import process from "node:process";
import { RUNTIME } from "../../../actors/runtime/mod.ts";
import { countParallelJobs } from "../../../actors/runtime/threads/machine_limits.ts";
import { loadsTypeScript } from "../../../lab/programs/load_scenario.ts";
import { checkCoverage, describeCoverage } from "../../../simulation/search/coverage.ts";
import { formatOrderings } from "../../../simulation/search/seeds.ts";
import { searchSeeds } from "../../../simulation/testing/search_seeds.ts";
import { applyInvocationToLine } from "../../invocation.ts";
import { shellWord } from "../../shell.ts";
import { UsageError } from "../../errors.ts";
import { EXIT } from "../../exit_codes.ts";
import {
  createProgressRegion,
  printProgressPeriodically,
  redrawPeriodically,
} from "../../terminal/live_region.ts";
import { integerParser, parseMinutesOption } from "../../parser/parse_options.ts";
import { formatDuration } from "../../../actors/util/units.ts";
import { jsonLine } from "../../text/json.ts";
import type { CliCommand, CommandContext } from "../command.ts";
import { pluralize, printable } from "../../../actors/util/text.ts";
import { codeOf } from "../../../actors/util/is_error.ts";

interface TestOptions {
  readonly minutes: number;
  readonly seeds?: number;
  readonly jobs: number;
  readonly seed?: number;
}

const PASSES_ALONE = "This seed passes when it runs alone, so the failure depends on something " +
  "outside the simulation,\nsuch as a module-level variable that earlier seeds changed. Isolate " +
  "modules with world.load().\n";

export const test: CliCommand = {
  examples: [
    [
      "troupe test bank.test.js --minutes 2",
      "try new seeds until a test fails or new message orderings become rare",
    ],
    ["troupe test bank.test.js --seed 17 --seeds 1", "reproduce the run with seed 17"],
  ],
  configure(command) {
    command
      .argument(
        "<file>",
        "test file that calls everySeed; works with node:test, vitest, deno test or a plain script",
      )
      .option("--minutes <n>", "time limit in minutes", parseMinutesOption, 1)
      .option(
        "--seeds <n>",
        "number of seeds to try within the time limit (default: stop when new seeds rarely produce a new message order)",
        integerParser(1, 1e9),
      )
      .option(
        "--jobs <n>",
        "number of parallel processes (default: one per CPU core)",
        integerParser(1, 64),
      )
      .option("--seed <n>", "first seed (default: random)", integerParser(0, 2 ** 31));
  },
  run: (options, context) => runTest(options as unknown as TestOptions, context),
};

async function runTest(options: TestOptions, context: CommandContext): Promise<number> {
  const { io, json, signal, out, quiet } = context;
  const file = context.args[0]!;
  const { seeds = Infinity, jobs = countParallelJobs(), seed: from = Date.now() % 1e9 } = options;
  const command = await buildTestCommand(resolve(io.cwd, file));
  const began = performance.now();
  using region = createProgressRegion({ io, quiet });
  const ms = options.minutes * 60_000;
  let done = 0;
  const progress = (): string =>
    `  ${done} seeds, ${formatDuration(Math.max(0, ms - (performance.now() - began)))} left`;
  using _alive = printProgressPeriodically(context, progress);
  // The search reports progress only after each batch of seeds, which can take many seconds. Redraw
  // on a timer, so that the remaining time keeps counting down.
  using redraws = redrawPeriodically(region, "test", progress);
  const search = { command, cwd: io.cwd, ms, signal };
  const found = await searchSeeds({
    ...search,
    from,
    seeds,
    jobs: Math.min(jobs, seeds),
    onProgress: (seeds) => void (done = seeds),
  });
  redraws[Symbol.dispose]();
  const { failure, unfinished } = found;
  const passed = failure === undefined ? found.searches : [];
  const label = (i: number): string => passed.length > 1 ? `test ${i + 1}: ` : "";
  const summary = passed.flatMap(({ seen, coverage, requirements }, i) =>
    [formatOrderings(seen), ...describeCoverage(coverage, requirements)].map((line) =>
      `${label(i)}${printable(line)}\n`
    )
  );
  const gaps = passed.flatMap(({ coverage, requirements }, i) => {
    const gap = checkCoverage(coverage, requirements);
    return gap === undefined ? [] : [`${label(i)}${gap.message}`];
  });
  for (const warning of found.warnings) io.stderr.write(`warning: ${printable(warning)}\n`);
  const took = Math.round(performance.now() - began);
  if (failure !== undefined) {
    const { seed, output } = failure;
    const again = `troupe test ${shellWord(file)} --seed ${seed ?? from} --seeds 1`;
    // Rerun the failed seed alone in a fresh process. This shows whether the seed fails by itself,
    // or only because earlier seeds left state behind.
    const alone = seed === undefined || seed === from
      ? undefined
      : await searchSeeds({ ...search, from: seed, seeds: 1, jobs: 1 });
    const passesAlone = alone?.seeds === 1;
    io.stdout.write(
      json
        ? jsonLine({
          seed: seed ?? null,
          output,
          replay: again,
          ...(passesAlone && { passesAlone }),
        })
        : `${output.trimEnd()}\n\n${out.red("FAIL")}  ${
          seed === undefined ? "regardless of the seed" : `seed ${seed}`
        }\n      ${applyInvocationToLine(again, io.called)}\n${passesAlone ? PASSES_ALONE : ""}`,
    );
  }
  io.stdout.write(
    json
      ? jsonLine({
        seed: from,
        seeds: found.seeds,
        failed: failure === undefined ? 0 : 1,
        seen: found.searches.map(({ seen }) => seen),
        ...(gaps.length > 0 && { gaps }),
        ...(unfinished && { unfinished }),
        ms: took,
      })
      : `${summary.join("")}${pluralize(found.seeds, "seed")} passed in ${
        formatDuration(took)
      }, starting from seed ${from}\n`,
  );
  if (failure !== undefined) return EXIT.failed;
  if (unfinished !== undefined) {
    const [first, last] = unfinished;
    const again = `troupe test ${shellWord(file)} --seed ${first} --seeds ${last - first + 1}`;
    io.stderr.write(
      `One of the seeds ${first} to ${last} did not finish in time. The test hangs or is very slow. Reproduce it with:\n` +
        `      ${applyInvocationToLine(again, io.called)}\n`,
    );
    return EXIT.inconclusive;
  }
  for (const gap of gaps) io.stderr.write(`Inconclusive: ${printable(gap)}\n`);
  return found.seeds > 0 && gaps.length === 0 ? EXIT.ok : EXIT.inconclusive;
}

/**
 * Returns the command line that runs the tests in `file` on this runtime.
 *
 * @throws UsageError if the file is not a test file that this runtime can run
 */
async function buildTestCommand(file: string): Promise<[string, ...string[]]> {
  if (/\.(ya?ml|json)$/i.test(file)) {
    throw new UsageError(`${file} is not a JavaScript or TypeScript test file`, {
      hint: "Run a scenario with troupe run, or validate it with troupe check.",
    });
  }
  const is = await stat(file).catch((cause: unknown) => {
    throw new UsageError(`${file} cannot be read: ${codeOf(cause) ?? String(cause)}`, { cause });
  });
  if (is.isDirectory()) {
    throw new UsageError(`${file} is a folder, expected a test file`);
  }
  const text = await readFile(file, "utf8");
  if (RUNTIME === "deno") return [process.execPath, "test", "-A", "--no-check", file];
  if (/\bfrom\s*["']vitest["']/.test(text)) {
    // Disable vitest's timeout, because a batch of seeds takes longer than the default allows.
    return [process.execPath, resolveVitest(file), "run", "--testTimeout=0", file];
  }
  if (/ts$/.test(file) && !loadsTypeScript()) {
    throw new UsageError(`Node cannot load the TypeScript file ${file}`, {
      hint: "Remove --no-strip-types, use vitest, or compile the file to JavaScript first.",
    });
  }
  return [process.execPath, "--test-reporter=spec", file];
}

/** @throws UsageError if `file` cannot import vitest */
function resolveVitest(file: string): string {
  try {
    return join(dirname(createRequire(file).resolve("vitest/package.json")), "vitest.mjs");
  } catch (cause) {
    throw new UsageError(`${file} imports vitest, which is not installed`, {
      cause,
      hint: "Install it with npm install --save-dev vitest.",
    });
  }
}
