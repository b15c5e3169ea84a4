import { fork } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import process from "node:process";
import { fileURLToPath } from "node:url";
import { moduleUrl } from "../../src/actor.ts";
import { describeMachine } from "../report.ts";
import type { Row } from "../section.ts";
import type { Table } from "./tables.ts";
import { formatMarkdownTable, formatResults, replacePart, selectRows, TABLES } from "./tables.ts";

const ROOT = import.meta.url.endsWith(".ts") ? "../../" : "../../../";
const PAGE = new URL(`${ROOT}docs/reference/performance.md`, import.meta.url);
const MAIN = fileURLToPath(moduleUrl("../main.ts", import.meta.url));
const SECTION_TIMEOUT_MS = 600_000;
const STOP_SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

/**
 * Measures the tables of docs/reference/performance.md, and saves the page after each table. A table whose
 * section fails reads "Not measured", and the exit code is 1.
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
    const args = [table.section, ...Object.entries({ ...table.options, ...options }).flat()];
    console.log(`\n[${at + 1}/${tables.length}] ${args.join(" ")}`);
    try {
      const results = formatResults(selectRows(table, await measure(args)));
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

/** Runs a section in a new process, so that its heap and its crashes affect no other section. */
async function measure(args: readonly string[]): Promise<readonly Row[]> {
  const child = fork(MAIN, args, { serialization: "advanced", detached: true });
  // Kill the whole process group, because the section's servers would disturb later sections.
  const kill = (): void => void process.kill(-child.pid!, "SIGKILL");
  const interrupt = (): void => (kill(), process.exit(1));
  const timer = setTimeout(kill, SECTION_TIMEOUT_MS);
  for (const signal of STOP_SIGNALS) process.on(signal, interrupt);
  let rows: readonly Row[] | undefined;
  child.on("message", (message) => rows = message as Row[]);
  const [code] = await once(child, "close");
  clearTimeout(timer);
  for (const signal of STOP_SIGNALS) process.off(signal, interrupt);
  if (code === null) throw new Error(`It was killed, or ran for over ${SECTION_TIMEOUT_MS} ms`);
  if (code !== 0 || rows === undefined) throw new Error(`It exited with code ${code}`);
  return rows;
}
