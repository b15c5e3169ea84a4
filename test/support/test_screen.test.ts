import assert from "node:assert/strict";
import { test } from "node:test";
import { ROOT } from "../docs/troupe.ts";

const { Screen } = await import(new URL("scripts/test/screen.mjs", ROOT).href);

/** Returns what a screen writes for one printed line, one tick of its timer, and `close()`. */
function record(isTerminal: boolean): string[] {
  const writes: string[] = [];
  const stream = { columns: 7, write: (text: string) => writes.push(text) };
  const screen = new Screen(stream, isTerminal, () => "1 of 2 files");
  screen.print("result");
  screen.showProgress();
  screen.close();
  return writes;
}

test("the runner redraws one line of progress within a terminal's width, and clears it", () => {
  assert.deepEqual(record(true), ["\r\x1b[Kresult\n1 of 2", "\r\x1b[K1 of 2", "\r\x1b[K"]);
});

test("the runner writes its progress to a log as plain lines", () => {
  assert.deepEqual(record(false), ["result\n", "1 of 2 files\n"]);
});
