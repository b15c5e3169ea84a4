// Reads the network passphrase from a file, the environment or the terminal, or generates one and
// prints an invitation.

import { randomInt } from "node:crypto";
import { createInterface } from "node:readline";
import { Writable } from "node:stream";
import { readFile } from "node:fs/promises";
import { UsageError } from "../errors.ts";
import { type Io, isTerminal, type Output } from "../io.ts";
import { resolveUserPath } from "../paths.ts";
import { setVariable, type Shell, SHELL_NAMES, userShells, withVariable } from "../shell.ts";
import { NOT_UTF8 } from "../../actors/util/utf8.ts";
import { codeOf } from "../../actors/util/is_error.ts";

const PASSPHRASE_VARIABLE = "TROUPE_PASSPHRASE";

export interface PassphraseOptions {
  readonly passphraseFile?: string;
  readonly join?: readonly string[];
  readonly learner?: boolean;
  readonly detach?: boolean;
  readonly tmux?: boolean;
  readonly terminals?: boolean;
}

/**
 * Reads a passphrase from the first line of the file `name`.
 *
 * @throws UsageError if the file is unreadable, not valid text, or has an empty first line
 */
export async function readPassphraseFile(
  option: string,
  name: string,
  cwd: string,
): Promise<string> {
  const file = `${option} ${name}`;
  const bytes = await readFile(resolveUserPath(cwd, name)).catch((cause: unknown) => {
    throw new UsageError(`${file} cannot be read: ${codeOf(cause) ?? String(cause)}`, { cause });
  });
  const [line = ""] = new TextDecoder().decode(bytes).split(/\r?\n/);
  const passphrase = line.trim();
  if (passphrase === "") {
    throw new UsageError(`${file} has an empty first line. Put the passphrase on that line.`);
  }
  if (!NOT_UTF8.test(passphrase)) return passphrase;
  throw new UsageError(`${file} is not valid UTF-8. Save the file as UTF-8.`);
}

/** Reads a passphrase from the environment. Trimming it would change existing passphrases. */
export function readPassphraseVariable(name: string, { env, stderr }: Io): string | undefined {
  const passphrase = env[name] || undefined;
  if (passphrase !== undefined && /^\s|\s$|\n/.test(passphrase)) {
    const extra = /[\r\n]/.test(passphrase) ? "a line break" : "leading or trailing whitespace";
    stderr.write(
      `warning: ${name} contains ${extra}, which is part of the passphrase. ` +
        "Remove it if other machines read the passphrase from a file or a prompt.\n",
    );
  }
  return passphrase;
}

/**
 * Returns the passphrase from `--passphrase-file`, the environment or a prompt. Returns an empty
 * string if the user chooses to generate one.
 *
 * @throws UsageError if no passphrase is available
 */
export async function resolvePassphrase(
  { passphraseFile, detach, tmux, terminals, join, learner }: PassphraseOptions,
  io: Io,
): Promise<string> {
  if (passphraseFile !== undefined) {
    return await readPassphraseFile("--passphrase-file", passphraseFile, io.cwd);
  }
  const passphrase = readPassphraseVariable(PASSPHRASE_VARIABLE, io);
  if (passphrase) return passphrase;
  // Do not prompt for a background cluster, because the typed passphrase cannot be passed to its
  // process.
  const mayPrompt = !detach && !tmux && !terminals;
  const mayGenerate = join === undefined && !learner;
  const typed = mayPrompt && isTerminal(io.stdin, io.env) && isTerminal(io.stderr, io.env)
    ? await promptForSecret(
      io,
      `Network passphrase${mayGenerate ? " (press Enter to generate one)" : ""}: `,
    )
    : undefined;
  if (typed || (typed === "" && mayGenerate)) return typed;
  const examples = userShells(io.env).map((shell) =>
    `${setVariable(PASSPHRASE_VARIABLE, "...", shell)} in ${SHELL_NAMES[shell]}`
  );
  throw new UsageError(`A network needs a passphrase, but ${PASSPHRASE_VARIABLE} is not set`, {
    hint: "Use the same passphrase of at least 8 characters on every machine. " +
      `Set it with ${examples.join(" or ")}, or read it from a file with --passphrase-file.`,
  });
}

/**
 * The number of words in a generated passphrase. Each word has 11 bits of entropy, so at 50 ms per
 * guess, trying all passphrases takes millions of CPU years.
 */
const PASSPHRASE_WORD_COUNT = 5;
/** The rows that the header and the prompt need besides the QR code. */
const RESERVED_ROWS = 13;

export async function generatePassphrase(): Promise<string> {
  const { wordlist } = await import("@scure/bip39/wordlists/english.js");
  return Array.from({ length: PASSPHRASE_WORD_COUNT }, () => wordlist[randomInt(wordlist.length)])
    .join(" ");
}

/**
 * Returns the lines that show `passphrase` and how to run `command` with it in each shell. Adds a
 * QR code if the output is a terminal with enough room.
 *
 * @param passphrase consists of lower-case letters and spaces
 */
export async function formatInvitation(
  passphrase: string,
  command: string,
  { isTTY, columns = 0, rows = 0 }: Pick<Output, "isTTY" | "columns" | "rows">,
): Promise<string[]> {
  const lineFor = (shell: Shell): string =>
    withVariable(PASSPHRASE_VARIABLE, passphrase, command, shell);
  const { renderUnicodeCompact } = await import("uqr");
  const code = renderUnicodeCompact(lineFor(userShells()[0]), { border: 2 }).split("\n");
  const fits = isTTY && code[0]!.length <= columns && code.length + RESERVED_ROWS <= rows;
  return [
    `the passphrase is: ${passphrase}`,
    "Write it down, because troupe does not store it. To join from another machine, run:",
    // Show the command for every shell, because the other machines may run any operating system.
    ...(["posix", "powershell", "cmd"] as const).map((shell) =>
      `  ${`${SHELL_NAMES[shell]}:`.padEnd(13)}${lineFor(shell)}`
    ),
    ...fits ? code : [],
  ];
}

/** Does not echo the secret. Returns `undefined` at the end of input or on Ctrl-C. */
async function promptForSecret(
  { stdin, stderr }: Io,
  prompt: string,
): Promise<string | undefined> {
  // Discard readline's output, which would echo the secret.
  const sink = new Writable({ write: (_chunk, _encoding, done) => done() });
  stderr.write(prompt);
  const lines = createInterface({ input: stdin, output: sink, terminal: true, historySize: 0 });
  try {
    return await new Promise((resolve) => {
      lines.once("line", (line) => resolve(line.trim()));
      lines.once("SIGINT", () => resolve(undefined));
      lines.once("close", () => resolve(undefined));
      lines.once("error", () => resolve(undefined));
    });
  } finally {
    lines.close();
    stderr.write("\n");
  }
}
