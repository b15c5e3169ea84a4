import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { extname } from "node:path";
import process from "node:process";
import { test } from "node:test";
import { PROGRAM } from "../../docs/troupe.ts";
import { type TempDir, tempDir } from "../../support/temp_dir.ts";

const entry = (name: string) =>
  new URL(`../../../src/${name}${extname(import.meta.url)}`, import.meta.url);

const SYSTEM = `import { actor, child, fromModule, supervisor } from "${entry("mod")}";
console.log("loaded");
export const node = actor((ctx) => ({
  async count() {
    console.log("first");
    await ctx.sleep(100);
    console.log("second");
    debugger;
  },
}));
const start = fromModule(new URL(import.meta.url), "node");
export const root = supervisor({}, [child({ id: "n", name: "n", start, placement: "thread" })]);
export const options = ({ params }) => ({ stallTimeout: params.stallTimeout });
export const work = (run) => run.registry.via("n").ask.count();`;

/** Attaches to each worker as an editor does, and holds it at a pause for twice the stall limit. */
const EDITOR = `if (require("node:worker_threads").isMainThread) {
  const session = new (require("node:inspector").Session)();
  session.connect();
  const urls = new Map();
  let id = 0;
  const send = (sessionId, method) => session.post("NodeWorker.sendMessageToWorker", {
    sessionId,
    message: JSON.stringify({ id: ++id, method }),
  });
  session.on("NodeWorker.attachedToWorker", ({ params: { sessionId } }) => {
    send(sessionId, "Debugger.enable");
    send(sessionId, "Runtime.runIfWaitingForDebugger");
  });
  session.on("NodeWorker.receivedMessageFromWorker", ({ params: { sessionId, message } }) => {
    const { method, params } = JSON.parse(message);
    if (method === "Debugger.scriptParsed") urls.set(params.scriptId, params.url);
    if (method !== "Debugger.paused") return;
    const { scriptId, lineNumber } = params.callFrames[0].location;
    console.error("paused at " + urls.get(scriptId) + ":" + (lineNumber + 1));
    setTimeout(send, 1_000, sessionId, "Debugger.resume");
  });
  session.post("NodeWorker.enable", { waitForDebuggerOnStart: true });
}`;

const SEARCH = `import { once } from "node:events";
import { Worker } from "node:worker_threads";
import { everySeed } from "${entry("testing")}";
const compute = () => once(new Worker("debugger", { eval: true }), "exit");
await everySeed(1, compute, { stallTimeout: 100 });`;

async function createProject(stallTimeout: number): Promise<TempDir> {
  const dir = await tempDir();
  await dir.write("system.mjs", SYSTEM);
  await dir.write("editor.cjs", EDITOR);
  await dir.write("search.mjs", SEARCH);
  await dir.write(
    "x.yaml",
    `scenario: x\nsystem: ./system.mjs\nparams: { stallTimeout: ${stallTimeout} }\nuntil: 200ms`,
  );
  return dir;
}

function run({ path: cwd }: TempDir, [program, ...args]: readonly string[]) {
  const env = { ...process.env, NO_COLOR: "1" };
  const result = spawnSync(program!, args, { cwd, env, encoding: "utf8", timeout: 120_000 });
  assert.equal(result.status, 0, result.stdout + result.stderr);
  return result;
}

test("a single run prints console output once, and to stderr with --json", async () => {
  await using dir = await createProject(30_000);
  const listOutput = (line: string) => {
    const { stdout, stderr } = run(dir, [...PROGRAM, ...line.split(" ")]);
    return [stdout, stderr].map((text) => text.match(/^(first|second)$/gm) ?? []);
  };
  assert.deepEqual(listOutput("run x.yaml"), [["first", "second"], []]);
  assert.deepEqual(listOutput("run x.yaml --json"), [[], ["first", "second"]]);
  assert.deepEqual(listOutput("run x.yaml --matrix until=200ms,300ms"), [[], []]);
});

test("console output never breaks --json, and a replay shows it up to --until", async () => {
  await using dir = await createProject(30_000);
  const troupe = (line: string) => run(dir, [...PROGRAM, ...line.split(" ")]);
  const parse = (line: string) => troupe(line).stdout.trim().split("\n").map((l) => JSON.parse(l));
  parse("run x.yaml --live --json");
  const { stdout, stderr } = troupe("run x.yaml --runs 2");
  assert.doesNotMatch(stdout + stderr, /first|second/);
  assert.match(stdout, /troupe replay shows each line/);
  const logs = parse("replay --json").filter(({ kind }) => kind === "lab.log");
  assert.deepEqual(logs.map(({ data }) => data.text), ["loaded", "first", "second"]);
  const replay = troupe("replay --until 50ms");
  assert.match(replay.stdout, /^ +0\.0\d\ds {2}n +logs first$/m);
  assert.doesNotMatch(replay.stdout + replay.stderr, /second/);
});

const skip = "Deno" in globalThis && "the editor is preloaded with an option of Node";
const DEBUGGED = [process.execPath, "--inspect=127.0.0.1:0", "--require", "./editor.cjs"];

test("a pause in an actor's file is no stall of a run", { skip }, async () => {
  await using dir = await createProject(500);
  const { stderr } = run(dir, [...DEBUGGED, ...PROGRAM.slice(1), "run", "x.yaml"]);
  assert.match(stderr, /paused at file:.*system\.mjs:8$/m);
  assert.match(stderr, /Unless a debugger holds it, the run made no progress/);
});

test("a pause in the real work that a test awaits is no stall of everySeed", { skip }, async () => {
  await using dir = await createProject(500);
  assert.match(run(dir, [...DEBUGGED, "search.mjs"]).stderr, /paused at/);
});
