// Determines how the user invokes `troupe` on this machine, so that the commands in hints can be
// pasted unchanged.

import { existsSync } from "node:fs";
import { basename, delimiter, dirname, join } from "node:path";
import { COMMANDS } from "./commands/command_table.ts";
import { shortenPath } from "./paths.ts";
import { shellWord } from "./shell.ts";

interface InvocationContext {
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly cwd: string;
  /** The command line that starts this program. See `Io.self`. */
  readonly self: readonly string[];
  readonly exists?: (path: string) => boolean;
}

/**
 * Returns the command that runs troupe here: `troupe` if it is on the PATH, `npx troupe` in a
 * project that depends on it, and otherwise a path, such as `node ../troupe/dist/src/cli/main.js`.
 */
export function detectInvocation(
  { env, cwd, self, exists = existsSync }: InvocationContext,
): string {
  const names = env["PATHEXT"] === undefined ? ["troupe"] : ["troupe.cmd", "troupe.exe"];
  // Ignore node_modules/.bin, which npm and npx add to the PATH only while they run.
  const folders = (env["PATH"] ?? "").split(delimiter)
    .filter((folder) => folder !== "" && !/[\\/]node_modules[\\/]\.bin[\\/]?$/.test(folder));
  if (folders.some((folder) => names.some((name) => exists(join(folder, name))))) return "troupe";
  const [runtime = "", ...words] = self;
  const name = basename(runtime).replace(/\.exe$/, "");
  if (name !== "deno" && canUseNpx(cwd, words.at(-1) ?? "", exists)) return "npx troupe";
  const typed = words.filter((word) => word !== "--no-check").map((word) => shortenPath(word, cwd));
  return [name, ...typed].map(shellWord).join(" ");
}

/**
 * Returns whether `npx troupe` works in `cwd`: the nearest package either depends on troupe or is
 * troupe itself.
 */
function canUseNpx(cwd: string, program: string, exists: (path: string) => boolean): boolean {
  for (let folder = cwd;; folder = dirname(folder)) {
    const has = (name: string): boolean => exists(join(folder, name));
    if (has("package.json") || has("node_modules")) {
      return has("node_modules/.bin/troupe") || program === join(folder, "dist/src/cli/main.js");
    }
    if (dirname(folder) === folder) return false;
  }
}

/** Replaces `troupe` with `called` in every command that the message `text` mentions. */
export function applyInvocationToText(text: string, called: string): string {
  const words = ["help", ...COMMANDS.map(({ name }) => name)].join("|");
  const command = new RegExp(`(?<![\\w/.-])troupe (?=(?:${words})\\b|--)`, "g");
  return text.replace(command, () => `${called} `);
}

/** Replaces only the leading `troupe`, because the rest may contain user input. */
export function applyInvocationToLine(line: string, called: string): string {
  return line.replace(/^troupe(?= )/, () => called);
}
