import { existsSync } from "node:fs";
import { resolve } from "node:path";
import process from "node:process";
import { type Table, TABLES, toArguments } from "../performance_page/tables.ts";
import type { Row } from "../section.ts";
import { runInNewProcess } from "../section_process.ts";
import { formatChanges, judge, listChanges, type Pair } from "./changes.ts";

/**
 * Runs sections alternately in this checkout and in another, and prints each row for both. The exit
 * code is 1 if a section fails, or if a row has become worse by more than a fifth.
 *
 * @param folder the root of the other checkout, in which the benchmarks have been built
 * @param names the sections, or none for those of the performance page
 * @param options the command-line options of the sections
 * @param pairs how often each checkout runs each section
 */
export async function compareCheckouts(
  folder: string,
  names: readonly string[],
  options: Readonly<Record<string, string>>,
  pairs: string = "3",
): Promise<void> {
  // npm runs a script in the package's root, and records the folder in which it was called.
  const checkout = resolve(process.env["INIT_CWD"] ?? ".", folder);
  const problem = findProblem(checkout, pairs);
  if (problem !== undefined) {
    console.error(problem);
    process.exitCode = 2;
    return;
  }
  console.log(`Here is this checkout, and there is ${checkout}. Figures are medians of the pairs.`);
  const tables: readonly Table[] = names.length > 0
    ? names.map((section) => ({ section }))
    : TABLES;
  const findings: string[] = [];
  for (const table of tables) {
    const args = toArguments(table, options);
    console.log(`\n${args.join(" ")}`);
    try {
      const changes = listChanges(await measurePairs(args, checkout, Number(pairs)));
      for (const line of formatChanges(changes)) console.log(`  ${line}`);
      const worse = changes.filter((change) => judge(change) === "WORSE").length;
      if (worse > 0) findings.push(`Rows of ${table.section} worse by more than a fifth: ${worse}`);
    } catch (error) {
      findings.push(`${table.section} was not compared: ${(error as Error).message}`);
    }
  }
  console.log(`\n${findings.join("\n") || "No time, size or rate is worse by more than a fifth."}`);
  if (findings.length > 0) process.exitCode = 1;
}

function findProblem(checkout: string, pairs: string): string | undefined {
  if (!/^[1-9]\d*$/.test(pairs)) return `--pairs needs a positive integer, but got "${pairs}".`;
  if (existsSync(`${checkout}/dist/bench/main.js`)) return undefined;
  return `${checkout} has no built benchmarks. Run this there: npm run bench -- actors --rounds 1`;
}

/** The order changes with each pair, so that a drift of the machine's speed cancels out. */
async function measurePairs(
  args: readonly string[],
  checkout: string,
  count: number,
): Promise<Pair[]> {
  const run = (checkout?: string): Promise<readonly Row[]> =>
    runInNewProcess(args, { checkout, isQuiet: true });
  const pairs: Pair[] = [];
  for (let pair = 1; pair <= count; pair++) {
    console.error(`  Pair ${pair} of ${count}`);
    pairs.push(
      pair % 2 === 1
        ? { own: await run(), other: await run(checkout) }
        : { other: await run(checkout), own: await run() },
    );
  }
  return pairs;
}
