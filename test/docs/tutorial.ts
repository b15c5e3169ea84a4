import { readFile } from "node:fs/promises";
import { ROOT } from "./troupe.ts";

/** A command in a page, with its expected output. */
export interface Shown {
  readonly command: string;
  readonly exit: number;
  /** The expected lines, in order. Other lines may appear where the page shows `...`. */
  readonly prints: readonly string[];
}

/** A step that a page asks the reader to perform. */
export type Task =
  | { readonly file: string; readonly text: string }
  | Shown;

const BLOCKS =
  /^```(yaml|js|sh|diff)(?: exit=(\d+))?\n([^]*?)^```$(?:\n\n```text\n([^]*?)^```$)?/gm;

/**
 * Returns the steps of a page. A block whose first comment names a file is saved, and an `sh` block
 * is run. `exit=1` after `sh` states the exit code, and a following `text` block states the output.
 * A `diff` block changes the saved file that contains its old lines. `given` has the files that
 * the reader has before the first step.
 */
export function tasksOf(text: string, given: Record<string, string> = {}): Task[] {
  const files = new Map(Object.entries(given));
  return [...text.matchAll(BLOCKS)].flatMap(
    ([, kind, exit = "0", body = "", shown = ""]): Task[] => {
      const prints = shown.split("\n").filter((line) => line !== "" && line !== "...");
      if (kind === "sh") return [{ command: body.trim(), exit: Number(exit), prints }];
      const [file, text] = kind === "diff"
        ? applyDiff(files, body)
        : [/^(?:#|\/\/) (\S+)\n/.exec(body)?.[1], body];
      if (file === undefined) return [];
      files.set(file, text);
      return [{ file, text }];
    },
  );
}

/** Returns the steps of the tutorial in examples/replicated_store. */
export async function readStoreTutorial(): Promise<Task[]> {
  const read = (name: string) =>
    readFile(new URL(`examples/replicated_store/${name}`, ROOT), "utf8");
  return tasksOf(await read("README.md"), { "store.js": await read("store.js") });
}

function applyDiff(files: ReadonlyMap<string, string>, diff: string): [file: string, text: string] {
  const before = diff.replace(/^\+.*\n|^[- ]/gm, "");
  const after = diff.replace(/^-.*\n|^[+ ]/gm, "");
  for (const [file, text] of files) {
    if (text.includes(before)) return [file, text.replace(before, () => after)];
  }
  throw new Error(`No saved file contains these lines:\n${before}`);
}

/** Removes the parts of a line that differ between runs: numbers, folders and spaces. */
export function shapeOf(line: string): string {
  // Node's test runner prints an error's name before its message.
  return line.replace(/^\s*\w+Error: /, "").replace(/\d+(-\d+)*(-fuzz)?(\.\d+)?/g, "#").replace(
    /\s+/g,
    " ",
  ).trim();
}

/** Returns the first line of `prints` that `output` lacks or has out of order, if any. */
export function missingFrom(output: string, prints: readonly string[]): string | undefined {
  const lines = output.split("\n").map(shapeOf);
  let from = 0;
  return prints.find((line) => {
    const at = lines.findIndex((printed, i) => i >= from && printed.startsWith(shapeOf(line)));
    from = at + 1;
    return at < 0;
  });
}
