import { createInterface } from "node:readline";
import { Writable } from "node:stream";
import type { Io } from "../io.ts";

/** What a person types at the terminal, which does not show it; undefined if the input ends or is interrupted first. */
export async function typedSecret(
  { stdin, stderr }: Io,
  prompt: string,
): Promise<string | undefined> {
  // readline would write what is typed to its output.
  const nowhere = new Writable({ write: (_chunk, _encoding, done) => done() });
  stderr.write(prompt);
  const lines = createInterface({ input: stdin, output: nowhere, terminal: true, historySize: 0 });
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
