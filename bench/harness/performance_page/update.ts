import { readFileSync, writeFileSync } from "node:fs";
import process from "node:process";
import { describeMachine } from "../report.ts";
import type { Row } from "../section.ts";
import { runInNewProcess } from "../section_process.ts";
import type { Table } from "./tables.ts";
import {
  formatMarkdownTable,
  formatResults,
  listUnsteady,
  replacePart,
  selectRows,
  TABLES,
  toArguments,
} from "./tables.ts";

const ROOT = import.meta.url.endsWith(".ts") ? "../../../" : "../../../../";
const PAGE = new URL(`${ROOT}docs/reference/performance.md`, import.meta.url);
const MAX_ATTEMPTS = 5;

/**
 * Measures the tables of docs/reference/performance.md, and saves the page after each table. A table whose
 * section fails or stays unsteady reads "Not measured", and the exit code is 1.
 *
 * @param names the sections to repeat in today's run on this machine, or none for a new run
 * @param options the command-line options that override those of the tables
 */
export async function updatePerformancePage(
  names: readonly string[],
  options: Readonly<Record<string, string>>,
): Promise<void> {
  const tables = names.length === 0 ? startRun() : resumeRun(names);
  const failed: string[] = [];
  for (const [at, table] of tables.entries()) {
    const args = toArguments(table, options);
    console.log(`\n[${at + 1}/${tables.length}] ${args.join(" ")}`);
    try {
      const results = formatResults(await measureSteadily(table, args));
      writePart(table.section, `\`npm run bench -- ${args.join(" ")}\`\n\n${results}`);
    } catch (error) {
      console.error(`${table.section} failed: ${(error as Error).message}`);
      failed.push(table.section);
    }
  }
  console.log(`\nWrote ${tables.length - failed.length} tables to docs/reference/performance.md.`);
  if (failed.length === 0) return;
  console.error(`Some sections failed. Repeat: npm run bench -- --update-docs ${failed.join(" ")}`);
  process.exitCode = 1;
}

/** Removes the previous run's figures, so that the page never mixes two runs. */
function startRun(): readonly Table[] {
  for (const { section } of TABLES) writePart(section, "Not measured.");
  writePart("machine", describeRun());
  return TABLES;
}

function resumeRun(names: readonly string[]): readonly Table[] {
  if (!readFileSync(PAGE, "utf8").includes(describeRun())) {
    throw new Error("The page is from another day or machine. Omit the section names.");
  }
  return names.map((name) => {
    const table = TABLES.find(({ section }) => section === name);
    if (table === undefined) throw new Error(`The page has no table for ${name}.`);
    return table;
  });
}

function describeRun(): string {
  const today = new Date().toISOString().slice(0, 10);
  return formatMarkdownTable([["Date", "Machine"], [today, describeMachine()]]);
}

function writePart(name: string, text: string): void {
  writeFileSync(PAGE, replacePart(readFileSync(PAGE, "utf8"), name, text));
}

/** Repeats a section until each of its measurements has had one steady run. */
async function measureSteadily(table: Table, args: readonly string[]): Promise<readonly Row[]> {
  let rows = selectRows(table, await runInNewProcess(args));
  for (let attempt = 1;; attempt++) {
    const unsteady = listUnsteady(rows);
    if (unsteady.length === 0) return rows;
    const problem = `The rounds differ by more than a factor of two in: ${unsteady.join("; ")}`;
    if (attempt === MAX_ATTEMPTS) throw new Error(problem);
    console.log(`${problem}. Repeating the section.`);
    const repeated = selectRows(table, await runInNewProcess(args));
    rows = rows.map((row, at) => unsteady.includes(row.name) ? repeated[at]! : row);
  }
}
