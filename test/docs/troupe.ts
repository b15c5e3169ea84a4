import { spawn } from "node:child_process";
import { extname } from "node:path";
import process from "node:process";
import { fileURLToPath, pathToFileURL } from "node:url";
import { root } from "../root.ts";

/** `.ts` if the tests run from the sources, and `.js` if they run from the build. */
const EXTENSION = extname(import.meta.url);
export const ON_DENO: boolean = "deno" in process.versions;
/** The root of the repository. */
export const ROOT: URL = pathToFileURL(`${root()}/`);

const MAIN = fileURLToPath(new URL(`../../src/cli/main${EXTENSION}`, import.meta.url));

const CONFIG = fileURLToPath(new URL("deno.json", ROOT));
/** The command that runs `troupe` on this runtime. */
export const PROGRAM: readonly string[] = [
  process.execPath,
  ...(ON_DENO ? ["run", "--no-check", "--no-prompt", "--config", CONFIG, "-A"] : []),
  MAIN,
];

/** The result of a command. */
export interface Ran {
  readonly code: number | null;
  /** Both stdout and stderr. The order between the two streams can vary from run to run. */
  readonly output: string;
}

/** Runs `troupe` in `cwd`, with `typed` as its standard input. */
export function troupe(
  argv: readonly string[],
  cwd: string,
  { typed = "", permissions = ["-A"] }: {
    readonly typed?: string;
    /** Deno's permission flags. */
    readonly permissions?: readonly string[];
  } = {},
): Promise<Ran> {
  return new Promise((resolve, reject) => {
    const env = { ...process.env, NO_COLOR: "1", CI: "1", COLUMNS: "200" };
    const runtime = ON_DENO
      ? ["run", "--no-check", "--no-prompt", "--config", CONFIG, ...permissions, MAIN]
      : [MAIN];
    const child = spawn(process.execPath, [...runtime, ...argv], { cwd, env });
    let output = "";
    child.stdout.on("data", (data) => output += String(data));
    child.stderr.on("data", (data) => output += String(data));
    child.once("error", reject);
    child.once("close", (code) => resolve({ code, output }));
    child.stdin.end(typed);
  });
}
