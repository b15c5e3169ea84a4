// Quoting and variable assignment in the commands that troupe suggests, for each supported shell.

import process from "node:process";

/** A shell syntax. `posix` covers sh, bash and zsh, including Git Bash on Windows. */
export type Shell = "posix" | "powershell" | "cmd";

type Environment = Readonly<Record<string, string | undefined>>;

export const SHELL_NAMES: Readonly<Record<Shell, string>> = {
  posix: "bash or zsh",
  powershell: "PowerShell",
  cmd: "cmd.exe",
};

/**
 * Returns the shells that the user may be typing in, the most likely one first. On Windows the
 * environment is not conclusive, because `npx.cmd` runs cmd.exe even when PowerShell started it.
 */
export function userShells(
  env: Environment = process.env,
  platform: string = process.platform,
): readonly [Shell, ...Shell[]] {
  // Git Bash and MSYS2 set MSYSTEM. cmd.exe sets PROMPT.
  if (platform !== "win32" || env["MSYSTEM"]) return ["posix"];
  return env["PROMPT"] === undefined ? ["powershell", "cmd"] : ["cmd", "powershell"];
}

/** Quotes `word` as one argument for the user's shell, if it needs quoting. */
export function shellWord(word: string): string {
  return quote(word, userShells()[0]);
}

/**
 * Quotes `word` as one argument for `shell`, if it needs quoting. Both Windows shells get double
 * quotes where possible, so that the result works in either. The results differ only if `word`
 * contains a character that the shell would expand, such as `$` or `%`.
 */
export function quote(word: string, shell: Shell): string {
  if (shell === "posix") return /^[\w@%+=:,./-]+$/.test(word) ? word : singleQuoted(word, shell);
  if (/^[\w+=:./\\-]+$/.test(word)) return word;
  if (shell === "powershell") {
    return /[$`"\u201c-\u201e]/.test(word) ? singleQuoted(word, shell) : doubleQuoted(word);
  }
  // cmd.exe expands %NAME% inside quotes, and accepts the escape ^ only outside them.
  return word.split("%").map(doubleQuoted).join("^%");
}

/** Returns the command that sets an environment variable for the rest of the shell session. */
export function setVariable(name: string, value: string, shell: Shell): string {
  if (shell === "posix") return `export ${name}=${singleQuoted(value, shell)}`;
  if (shell === "powershell") return `$env:${name}=${singleQuoted(value, shell)}`;
  // In cmd.exe, `set "name=value"` takes the value literally, except that it expands `%NAME%`. If
  // the value contains `%` or a quote, escape each special character with `^` instead.
  return /[%"]/.test(value)
    ? `set ^"${name}=${value.replace(/[%"^&|<>()]/g, "^$&")}^"`
    : `set "${name}=${value}"`;
}

/**
 * Returns a line that runs `command` with an environment variable. In PowerShell and cmd.exe the
 * variable stays set afterwards.
 */
export function withVariable(name: string, value: string, command: string, shell: Shell): string {
  if (shell === "posix") return `${name}=${singleQuoted(value, shell)} ${command}`;
  // Windows PowerShell 5.1 has no &&.
  return `${setVariable(name, value, shell)}${shell === "cmd" ? " &&" : ";"} ${command}`;
}

function singleQuoted(word: string, shell: "posix" | "powershell"): string {
  // PowerShell also treats typographic apostrophes as quotes.
  const escaped = shell === "posix"
    ? word.replaceAll("'", `'\\''`)
    : word.replace(/['\u2018-\u201b]/g, "$&$&");
  return `'${escaped}'`;
}

/**
 * Wraps `word` in double quotes for a Windows program. Doubles each quote inside it, and any
 * backslashes directly before a quote, where they would act as escapes.
 */
function doubleQuoted(word: string): string {
  return `"${word.replace(/\\+(?="|$)/g, "$&$&").replaceAll('"', '""')}"`;
}
