import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { Command } from "commander";
import { COMMANDS, loadCommands } from "../../src/cli/commands/command_table.ts";
import { RUN_ARGUMENT_HELP } from "../../src/cli/commands/lab/run_argument.ts";
import { CONSOLE_COMMANDS } from "../../src/cli/console/commands/console_commands.ts";
import { EXIT } from "../../src/cli/exit_codes.ts";
import { root } from "../root.ts";

const commands = [...await loadCommands()];
const text = readFileSync(join(root(), "docs", "reference", "cli.md"), "utf8");

test("docs/reference/cli.md lists every command with its options (update it with npm run docs)", () => {
  // The page states once which commands accept --cluster, and how to specify a saved run.
  const [selecting = ""] = /^These commands also accept `-c, --cluster[^.]*\./m.exec(text) ?? [];
  assert.ok(text.replace(/\s+/g, " ").includes(RUN_ARGUMENT_HELP));
  const missing = commands
    .flatMap(([name, definition]) => {
      const command = new Command(name);
      definition.configure(command);
      const [, section = ""] = text.split(`#### \`troupe ${name}\``);
      const wanted = [
        ...definition.examples.map(([line]) => line),
        ...command.options.map(({ long }) => long ?? "")
          .filter((long) => long !== "--cluster" || !selecting.includes(`\`${name}\``)),
        ...command.registeredArguments.map((operand) =>
          operand.description.replace(` ${RUN_ARGUMENT_HELP}`, "")
        ),
      ];
      const unwrapped = section.split("####")[0]!.replaceAll("\n  ", " ");
      return wanted.filter((part) => !unwrapped.includes(part))
        .map((part) => `${name}: ${part}`);
    });
  assert.deepEqual(missing, []);
});

test("docs/reference/control_socket.md documents the --json output of every command", () => {
  const page = readFileSync(join(root(), "docs", "reference", "control_socket.md"), "utf8");
  const [, table = ""] = page.split(/^## .*by command\n/m);
  const rows = table.split("\n## ")[0]!.split("\n").map((line) => line.split("|")[1] ?? "").join(
    "\n",
  );
  const missing = COMMANDS.filter(({ name }) => !new RegExp(`\`${name}[\` ]`).test(rows));
  assert.deepEqual(missing.map(({ name }) => name), []);
});

test("every command has at least two examples that use it", () => {
  const poor = commands.filter(([name, { examples }]) =>
    examples.filter(([line]) => line.includes(`troupe ${name}`)).length < 2
  );
  assert.deepEqual(poor.map(([name]) => name), []);
});

test("the command table lists the same operands that each command declares", () => {
  const operands = commands.map(([name, { configure }]) => {
    const command = new Command(name);
    configure(command);
    return [name, command.usage().replace(/^\[options\] ?/, "")];
  });
  assert.deepEqual(COMMANDS.map(({ name, operands = "" }) => [name, operands]), operands);
});

test("docs/reference/cli.md lists every console command and every exit code", () => {
  const missing = CONSOLE_COMMANDS.filter(({ name }) => !text.includes(`\`${name}`));
  assert.deepEqual(missing.map(({ name }) => name), []);
  for (const code of Object.values(EXIT)) assert.match(text, new RegExp(`^\\| ${code} `, "m"));
});
