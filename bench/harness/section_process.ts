import { fork } from "node:child_process";
import { once } from "node:events";
import process from "node:process";
import { fileURLToPath } from "node:url";
import { moduleUrl } from "../../src/actor.ts";
import type { Row } from "./section.ts";

const MAIN = fileURLToPath(moduleUrl("../main.ts", import.meta.url));
const SECTION_TIMEOUT_MS = 600_000;
const STOP_SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

/** Options of {@linkcode runInNewProcess}. */
interface ProcessOptions {
  /** The root of another built checkout, whose benchmark runs. Default: this checkout. */
  readonly checkout?: string | undefined;
  /** Whether to hide the section's own table. Default: false. */
  readonly isQuiet?: boolean;
}

/** Runs a section in a new process, so that its heap and its crashes affect no other section. */
export async function runInNewProcess(
  args: readonly string[],
  { checkout, isQuiet = false }: ProcessOptions = {},
): Promise<readonly Row[]> {
  const child = fork(checkout === undefined ? MAIN : `${checkout}/dist/bench/main.js`, args, {
    cwd: checkout,
    serialization: "advanced",
    detached: true,
    stdio: ["ignore", isQuiet ? "ignore" : "inherit", "inherit", "ipc"],
  });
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
