// A passphrase that one can say across a room, and the line that the others type.
import { randomInt } from "node:crypto";
import type { Output } from "../io.ts";

/** Of 11 bits each: to try them all at 50 ms a guess takes millions of years of a processor. */
const WORDS = 5;
/** Lines of the terminal that are left for the header and the prompt. */
const OTHER_LINES = 10;

/** Plain English words, drawn by chance. */
export async function newPassphrase(): Promise<string> {
  const { wordlist } = await import("@scure/bip39/wordlists/english.js");
  return Array.from({ length: WORDS }, () => wordlist[randomInt(wordlist.length)]).join(" ");
}

/**
 * Tells `passphrase`, and the `command` with it; as a QR code too, where `out` is a terminal that has room for one.
 *
 * @param passphrase of small letters and spaces
 */
export async function invitation(
  passphrase: string,
  command: string,
  { isTTY, columns = 0, rows = 0 }: Pick<Output, "isTTY" | "columns" | "rows">,
): Promise<string[]> {
  const line = `TROUPE_PASSPHRASE='${passphrase}' ${command}`;
  const { renderUnicodeCompact } = await import("uqr");
  const code = renderUnicodeCompact(line, { border: 2 }).split("\n");
  const fits = isTTY && code[0]!.length <= columns && code.length + OTHER_LINES <= rows;
  return [
    `the passphrase is: ${passphrase}`,
    "it is kept nowhere, so note it down; on the other machines, type",
    `  ${line}`,
    ...fits ? code : [],
  ];
}
