import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { loadCommands } from "../../src/cli/commands/command_table.ts";
import { makeProgram } from "../../src/cli/program.ts";
import { processIo } from "../../src/cli/process_io.ts";
import { PAGES } from "./pages.ts";
import { ROOT } from "./troupe.ts";

const program = makeProgram(
  processIo(),
  {
    signal: new AbortController().signal,
    interrupt: () => {},
    restoreDefaultSignals: () => {},
  },
  { json: false, ran: () => {} },
  await loadCommands(),
);

/** What is wrong with `troupe ...` as a page says it: a command or an option that there is not. */
function wrongWith(line: string): string | undefined {
  const [, name = "", ...words] = line.split(/\s+/);
  if (name === "" || name.startsWith("<") || name.startsWith(".")) return undefined;
  const command = name.startsWith("-")
    ? program
    : program.commands.find((known) => known.name() === name);
  if (command === undefined) return `no command ${name}`;
  const known = [...command.options, ...program.options]
    .flatMap(({ long, short }) => [long, short]);
  return words.find((word) => /^--?[a-z]/.test(word) && !known.includes(word.split("=")[0]!));
}

for (const page of PAGES) {
  test(`the troupe commands and npm scripts that ${page} mentions exist`, async () => {
    const text = await readFile(new URL(page, ROOT), "utf8");
    const { scripts } = JSON.parse(await readFile(new URL("package.json", ROOT), "utf8"));
    const commands = [...text.matchAll(/`(?:npx )?(troupe(?: [^`\n]+)?)`/g)].map(([, line]) =>
      line!
    );
    assert.deepEqual(commands.filter((line) => wrongWith(line) !== undefined), []);
    const missing = [...text.matchAll(/\bnpm run ([\w:]+)/g)].map(([, name]) => name!)
      .filter((name) => !Object.hasOwn(scripts, name));
    assert.deepEqual(missing, []);
    // A button that copies a block would take the prompt along.
    assert.deepEqual(text.match(/^\w*\$ .*/gm), null);
  });
}

test("the check detects an unknown command or option", () => {
  assert.equal(wrongWith("troupe nonsense"), "no command nonsense");
  assert.equal(wrongWith("troupe run x.yaml --lively"), "--lively");
  assert.equal(wrongWith("troupe run x.yaml --live"), undefined);
});
