// Generates the tables of error codes and events in src/, and the parts of docs/ that derive from
// src/: `npm run docs`. With `--check`, it only lists the outdated files. A generated part lies
// between `<!-- name -->` and `<!-- /name -->`, and `PARTS` maps each name to its generator.
import { execSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join, posix } from "node:path";
import process from "node:process";
import { codesModule, errorCodes } from "./error_codes.mjs";
import { definitionsModule, eventsIn, systemKindsModule } from "./event_definitions.mjs";
import { filesUnder, root } from "../files.mjs";

const isCheck = process.argv.includes("--check");

/** Imports a module of src/: the source on Deno, or the build on Node. @param {string} path */
const load = (path) =>
  import("Deno" in globalThis ? `../../src/${path}.ts` : `../../dist/src/${path}.js`);

/** @param {string} text */
const code = (text) => `\`${text}\``;

/** @param {readonly string[]} titles @param {readonly (readonly string[])[]} rows */
function table(titles, rows) {
  return [titles, titles.map(() => "---"), ...rows]
    .map((cells) => `| ${cells.map((cell) => cell.replaceAll("|", "\\|")).join(" | ")} |\n`).join(
      "",
    );
}

/** @param {readonly (readonly string[])[]} rows each term with its meaning */
function definitions(rows) {
  return rows.map(([term, meaning]) => `- ${term}: ${meaning}\n`).join("");
}

/** Returns the CLI reference as Markdown, generated from the help of each command. */
async function commands() {
  const { makeProgram } = await load("cli/program");
  const { COMMANDS, loadCommands } = await load("cli/commands/command_table");
  const { processIo } = await load("cli/process_io");
  const loaded = await loadCommands();
  const stopping = { signal: new AbortController().signal, interrupt: () => {} };
  /** @type {import("commander").Command} */
  const program = makeProgram(processIo(), stopping, { json: false, ran: () => {} }, loaded);
  /** @type {readonly import("../../src/cli/commands/command_table.ts").ListedCommand[]} */
  const listed = COMMANDS;
  const { RUN_ARGUMENT_HELP } = await load("cli/commands/lab/run_argument");
  const selecting = program.commands.filter(({ options }) => options.some(isClusterOption));
  const shared = [
    `These commands also accept \`-c, --cluster <name>\` to [select a cluster](#select-a-cluster): ${
      selecting.map((command) => code(command.name())).join(", ")
    }.\n`,
    `Several commands take a saved run. ${RUN_ARGUMENT_HELP}\n`,
  ];
  const sections = listed.flatMap(({ name, group }, at) => [
    ...listed[at - 1]?.group === group ? [] : [`### ${group}\n`],
    ...program.commands.filter((command) => command.name() === name)
      .map((command) => renderCommand(command, loaded.get(name).examples)),
  ]).join("\n");
  // The help of each command repeats how to specify a run, but this page states it once.
  return [...shared, sections.replaceAll(` ${RUN_ARGUMENT_HELP}`, "")].join("\n");
}

/** @param {import("commander").Option} option */
function isClusterOption({ long }) {
  return long === "--cluster";
}

/** @param {import("commander").Command} command @param {readonly (readonly string[])[]} examples */
function renderCommand(command, examples) {
  const operands = command.registeredArguments.map((argument) => {
    const name = argument.variadic ? `${argument.name()}...` : argument.name();
    return [code(argument.required ? `<${name}>` : `[${name}]`), argument.description];
  });
  const groups = new Map([["", operands]]);
  for (const option of command.options.filter((option) => !isClusterOption(option))) {
    const heading = option.helpGroupHeading ?? "";
    groups.set(heading, [...groups.get(heading) ?? [], [
      code(option.flags),
      describeOption(option),
    ]]);
  }
  const lists = [...groups].filter(([, rows]) => rows.length > 0).map(([heading, rows]) =>
    (heading && `${heading}\n\n`) +
    definitions(rows.map(([term = "", text = ""]) => [term, escapePlaceholders(text)]))
  );
  return [
    `#### ${code(`troupe ${command.name()}`)}: ${command.summary()}\n`,
    ...lists,
    `\`\`\`sh\n${examples.map(([line, what]) => `${line}    # ${what}\n`).join("")}\`\`\`\n`,
  ].join("\n");
}

/** Keeps Markdown from reading a `<placeholder>` in help text as HTML. @param {string} text */
const escapePlaceholders = (text) => text.replace(/[\w=-]*<\w+>/g, code);

/** @param {import("commander").Option} option */
function describeOption(
  { description, argChoices, defaultValue, defaultValueDescription, envVar },
) {
  const isPlain = defaultValue === undefined || typeof defaultValue === "boolean" ||
    Array.isArray(defaultValue);
  const notes = [
    argChoices && `choices: ${argChoices.map(code).join(", ")}`,
    !isPlain && `default: ${code(defaultValueDescription ?? defaultValue)}`,
    envVar && `env: ${code(envVar)}`,
  ].filter(Boolean);
  return description + (notes.length === 0 ? "" : ` (${notes.join("; ")})`);
}

async function exitCodes() {
  /** @type {typeof import("../../src/cli/exit_codes.ts")} */
  const { EXIT_CODES } = await load("cli/exit_codes");
  return table(["Exit code", "Meaning"], EXIT_CODES.map((row) => [String(row.code), row.means]));
}

/** @param {"CREATE_TABLES" | "CREATE_ADDITIONS"} part */
async function postgresTables(part) {
  /** @type {typeof import("../../src/keys/replicas/database/schema.ts")} */
  const { [part]: sql, Schema } = await load("keys/replicas/database/schema");
  return `\`\`\`sql\n${new Schema("public").qualify(sql)}\n\`\`\`\n`;
}

function errorList() {
  return definitions(
    errorCodes().map((entry) => [`${code(entry.code)} (${code(entry.name)})`, entry.text]),
  );
}

async function methods() {
  /** @type {typeof import("../../src/cli/control/methods.ts")} */
  const { METHODS } = await load("cli/control/methods");
  /** @type {typeof import("../../src/actors/control/params.ts")} */
  const { isRequiredParam } = await load("actors/control/params");
  return table(
    ["Method", "Parameters", "Description"],
    [...METHODS.values()].map(({ name, params, description, reportsProgress }) => [
      code(name),
      Object.entries(params).map(([key, type]) =>
        isRequiredParam(type) ? `**${code(key)}**` : code(key)
      )
        .join(", "),
      reportsProgress ? `${description} Sends \`progress\` notifications.` : description,
    ]),
  );
}

/**
 * Returns the Markdown table of the events in one group. @param {string} group the group's heading
 */
function events(group) {
  // The page describes the fields that all fault events share only once, so omit them here.
  const commonFields = group === "Faults" ? ["id", "peers", "peer", "by"] : [];
  return table(
    ["Kind", "Fields", "Description"],
    eventsIn(group).map(({ kind, fields, when }) => [
      code(kind),
      Object.keys(fields).filter((field) => !commonFields.includes(field)).map(code).join(", "),
      when,
    ]),
  );
}

async function faults() {
  /** @type {typeof import("../../src/p2p/cluster/faults/fault_table.ts")} */
  const { FAULT_ROWS, FAULT_VERBS, keysOf, acceptsDuration, wordOf } = await load(
    "p2p/cluster/faults/fault_table",
  );
  const rows = FAULT_VERBS.map((verb) => {
    const { description } = FAULT_ROWS[verb];
    // Scenario files write a torn write as a kind of `disk` fault.
    if (verb === "tear") return ["`disk`", "`fault: torn`", description];
    const keys = keysOf(verb).map(([name, { values, fileKey = name, about }]) =>
      code(fileKey) + (values ? `: ${values.map(code).join(", ")}` : about ? ` (${about})` : "")
    );
    // Only scenario files accept a range of delays.
    if (verb === "link") keys[keys.indexOf("`delay`")] += " (or a range)";
    const own = verb === "disk"
      ? [`\`fault\`: one or more of ${keys.join(", ")}`, "`by` (the delay of a slow disk)"]
      : keys;
    return [
      code(wordOf(verb)),
      [...own, ...acceptsDuration(verb) ? ["`for`"] : []].join("; "),
      description,
    ];
  });
  return table(["Fault", "Keys", "Effect"], rows);
}

async function glossary() {
  /** @type {typeof import("../../src/cli/explain/glossary.ts")} */
  const { GLOSSARY } = await load("cli/explain/glossary");
  /** @type {typeof import("../../src/p2p/cluster/faults/fault_table.ts")} */
  const { FAULT_ROWS } = await load("p2p/cluster/faults/fault_table");
  // The table of faults in docs/reference/scenarios.md has the same descriptions.
  const faultTexts = new Set(Object.values(FAULT_ROWS).map(({ description }) => description));
  const isListed = (/** @type {{ text: string }} */ { text }) => !faultTexts.has(text);
  return Object.entries(GLOSSARY).map(([heading, words]) =>
    `## ${heading}\n\n` + definitions(
      words.filter(isListed).map(({ names: [usual, ...others], text, page }) => [
        [`[**${usual}**](${posix.relative("reference", page)}.md)`, ...others].join(", "),
        text,
      ]),
    )
  ).join("\n");
}

async function invariants() {
  /** @type {{ TOPICS: readonly { name: string, also?: readonly string[], description: string }[] }} */
  const { TOPICS } = await load("lab/report/explanations");
  /** @type {typeof import("../../src/cli/explain/glossary.ts")} */
  const { GLOSSARY_ENTRIES } = await load("cli/explain/glossary");
  const isRule = (/** @type {string} */ id) => /^[IL]\d+$/.test(id);
  return table(
    ["ID", "Check", "Invariant"],
    [
      ...TOPICS.flatMap(({ name, also = [], description }) =>
        also.filter(isRule).map((id) => [id, code(name), description])
      ),
      // These invariants are in the glossary, but no check of a run covers them.
      ...GLOSSARY_ENTRIES.flatMap(({ names: [id], text }) => isRule(id) ? [[id, "", text]] : []),
    ],
  );
}

/**
 * The generator of each part, by name. It receives the text after the colon in the marker, as in
 * `<!-- events: Peers -->`.
 * @type {Record<string, (which: string) => string | Promise<string>>}
 */
const PARTS = {
  commands,
  "exit codes": exitCodes,
  "error codes": errorList,
  methods,
  events,
  faults,
  glossary,
  invariants,
  "postgres tables": () => postgresTables("CREATE_TABLES"),
  "postgres additions": () => postgresTables("CREATE_ADDITIONS"),
};

/**
 * Removes whitespace and table padding, so that a comparison ignores the formatter's changes.
 * @param {string} text
 */
const stripFormatting = (text) => text.replace(/-{3,}/g, "---").replace(/\s+/g, "");

const unused = new Set(Object.keys(PARTS));
for (const page of filesUnder("docs").filter((path) => path.endsWith(".md"))) {
  const before = readFileSync(join(root, page), "utf8");
  let text = before;
  const parts = before.matchAll(/^<!-- (([a-z ]+)(?:: (.+))?) -->$([^]*?)^<!-- \/\2 -->$/gm);
  for (const [whole, title = "", name = "", which = "", old = ""] of parts) {
    unused.delete(name);
    const now = await PARTS[name]?.(which);
    if (now === undefined || stripFormatting(now) === stripFormatting(old)) continue;
    text = text.replace(whole, () => `<!-- ${title} -->\n\n${now}\n<!-- /${name} -->`);
  }
  update(page, text);
}
update("src/cli/explain/codes.ts", codesModule());
update("src/p2p/cluster/events/definitions.ts", definitionsModule());
update("src/actors/runtime/core/events/system_kinds.ts", systemKindsModule());
for (const name of unused) fail(`No page contains the marker <!-- ${name} -->`);
if (!isCheck) execSync("npm run -s fmt", { cwd: root, stdio: "inherit" });

/** Writes a file, or with `--check` reports that it is stale. @param {string} path @param {string} text */
function update(path, text) {
  if (text === readFileSync(join(root, path), "utf8")) return;
  if (isCheck) {
    fail(`${path} is out of date. Regenerate it with npm run docs.`);
  } else writeFileSync(join(root, path), text);
}

/** @param {string} message */
function fail(message) {
  console.error(message);
  process.exitCode = 1;
}
