import assert from "node:assert/strict";
import { cp, mkdir, readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { NEEDS_BASH } from "../support/system.ts";
import { tempDir } from "../support/temp_dir.ts";
import { typeHere } from "./here.ts";
import { createSandbox } from "./shell.ts";
import { ON_DENO, ROOT, troupe } from "./troupe.ts";

/** What the console of `troupe up` is told. */
const TYPED = "list net\nquit\n";

function read(page: string): Promise<string> {
  return readFile(new URL(page, ROOT), "utf8");
}

/** The lines of a page that begin with `program`, without it. */
function linesOf(text: string, program: string): string[][] {
  const lines = text.split("\n").filter((line) => line.startsWith(`${program} `));
  return lines.map((line) => line.slice(program.length + 1).split(" "));
}

/**
 * What a reader has before the commands of a page: the examples, the folder to share, the scenario
 * that the page shows.
 */
async function prepare(folder: string, text: string): Promise<void> {
  const examples = fileURLToPath(new URL("examples", ROOT));
  await cp(examples, join(folder, "examples"), { recursive: true });
  await cp(join(examples, "timers", "timers.yaml"), join(folder, "timers.yaml"));
  await mkdir(join(folder, "folders"));
  const [, scenario] = /^```yaml\n([\s\S]*?)^```$/m.exec(text) ?? [];
  const [, name] = /Save\s+this\s+as\s+`(\S+)`/.exec(text) ?? [];
  if (scenario !== undefined && name !== undefined) await writeFile(join(folder, name), scenario);
}

/** What a command must at least say. */
function expected([command, ...words]: readonly string[]): RegExp {
  switch (command) {
    case "run":
      return words.includes("--matrix")
        ? /^(\d+) of \1 scenarios passed[^]*( MEDIAN |\.MEAN)/m
        : /verdict {2}ok/;
    case "report":
      return /report\.html$/m;
    case "up":
      return /stopping the cluster/;
    case "check":
      return /^1 file is valid$/m;
    default:
      return /./;
  }
}

/**
 * Gives a scenario all the time that a busy machine takes on threads: what happens there must be
 * the same, how soon depends on the machine.
 */
async function patient(file: string): Promise<void> {
  const text = await readFile(file, "utf8");
  await writeFile(file, text.replace(/agreed: \w+/, "agreed: 1m").replace(/"< \w+"/, '"< 1m"'));
}

const howTo = (await readdir(new URL("docs/how-to", ROOT))).map((name) => `docs/how-to/${name}`);
const recipes = ["experiments", "timers"].map((name) => `examples/${name}/README.md`);
for (const page of ["README.md", ...howTo.sort(), ...recipes]) {
  const text = await read(page);
  const commands = linesOf(text, "npx troupe");
  // These tutorials have their own tests, which save the tutorials' files first.
  if (
    commands.length === 0 ||
    /test_in_code|run_a_large_sweep|run_an_experiment|test_your_own_protocol/
      .test(page)
  ) continue;
  test(
    `the commands of ${page} behave as documented when run in order`,
    { skip: NEEDS_BASH },
    async () => {
      await using dir = await tempDir();
      await prepare(dir.path, text);
      const sandbox = await createSandbox(dir.path);
      for (const argv of commands) {
        // Fewer runs show as well that the command does what is said.
        const runs = argv.includes("--matrix") ? 1 : 2;
        const line = `troupe ${argv.join(" ")}`.replace(/--runs \d+/, `--runs ${runs}`);
        if (argv.includes("--live")) await patient(join(dir.path, argv[1]!));
        const { code, output } = await typeHere(line, sandbox, { typed: TYPED });
        assert.equal(code, 0, `${line}\n${output}`);
        assert.match(output, expected(argv), line);
      }
    },
  );
}

test("the README's file-sharing commands download a file", { skip: NEEDS_BASH }, async () => {
  await using dir = await tempDir();
  const text = await read("README.md");
  const [, up = ""] = /^npx (troupe up .*)$/m.exec(text) ?? [];
  const [, search, get] = /`(search \S+)`, then `(get 1)`/.exec(text) ?? [];
  await prepare(dir.path, text);
  const typed = `${search}\n${get}\nquit\n`;
  const { code, output } = await typeHere(up, await createSandbox(dir.path), { typed });
  assert.equal(code, 0, output);
  assert.match(output, /^downloaded word_count\.ts: .* from peer-2 /im);
});

test("CI runs the README's start and test commands", async () => {
  const [text, ci] = [await read("README.md"), await read(".ci/run")];
  const lines = linesOf(text, "npm").flatMap((words) => `npm ${words.join(" ")}`.split(" && "));
  assert.deepEqual([...new Set(lines)], ["npm start", "npm test"]);
  for (const line of lines) assert.match(ci, new RegExp(`^ *(step|tests) .* ${line}$`, "m"));
});

test("a cluster runs under Deno with only the documented permissions", {
  skip: NEEDS_BASH || !ON_DENO && "Node has no permissions",
}, async () => {
  await using dir = await tempDir();
  const [line = []] = linesOf(await read("docs/how-to/run_under_deno.md"), "deno run");
  const permissions = line.filter((word) => word.startsWith("--"));
  assert.ok(permissions.length >= 4 && !permissions.includes("-A"), permissions.join(" "));
  const { code, output } = await troupe(["up"], dir.path, { typed: TYPED, permissions });
  assert.equal(code, 0, output);
  assert.match(output, /unique_to_peer2\.txt/);
});
