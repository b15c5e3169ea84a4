import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import process from "node:process";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import ts from "typescript";
import { root } from "../root.ts";

/** Under Deno, the package is in the global cache and not in node_modules. */
const NODE_TYPES = join(
  dirname(fileURLToPath(import.meta.resolve("@types/node/package.json"))),
  "index.d.ts",
);
/** This file exists only in memory. */
const PROGRAM = join(root(), "event_program.ts");

/** Node checks against the published declarations. Deno has no build. */
const entry = (name: string): string[] => [
  join(root(), "deno" in process.versions ? `src/${name}.ts` : `dist/src/${name}.d.ts`),
];

const PRELUDE = `import { createCluster, createSystem, nextEvent } from "troupe";
import type { ActorContext, ActorSystem, Cluster, ClusterEventMap, EventOf } from "troupe";
import type { SystemEvent, SystemEventMap } from "troupe";
import type { Controls, Happened, LabEventMap } from "troupe/lab";
import type { TestWorld } from "troupe/testing";
declare const system: ActorSystem, cluster: Cluster, world: TestWorld;
declare const ctx: ActorContext, controls: Controls, kind: string;
`;

const CUSTOM_KIND = `declare module "troupe" {
  interface CustomEventMap { "order.paid": { id: string; cents: number } }
}
`;

let source = "";
const readFile = (path: string) => resolve(path) === PROGRAM ? source : ts.sys.readFile(path);
const editor = ts.createLanguageService({
  getCompilationSettings: () => ({
    target: ts.ScriptTarget.ES2022,
    lib: ["lib.es2023.d.ts", "lib.esnext.disposable.d.ts"],
    module: ts.ModuleKind.NodeNext,
    strict: true,
    noEmit: true,
    types: [],
    allowImportingTsExtensions: true,
    paths: {
      "troupe": entry("mod"),
      "troupe/lab": entry("lab"),
      "troupe/testing": entry("testing"),
    },
  }),
  getScriptFileNames: () => [PROGRAM, NODE_TYPES],
  getScriptVersion: (path) => resolve(path) === PROGRAM ? source : "",
  getScriptSnapshot: (path) => ts.ScriptSnapshot.fromString(readFile(path) ?? ""),
  getCurrentDirectory: root,
  getDefaultLibFileName: ts.getDefaultLibFilePath,
  fileExists: ts.sys.fileExists,
  readFile,
});

/** Compiles a program, and returns each line that has a type error, with the message. */
function compile(program: string): Map<string, string> {
  source = PRELUDE + program;
  return new Map(
    editor.getSemanticDiagnostics(PROGRAM).map(({ file, start = 0, messageText }) => [
      source.split("\n")[file!.getLineAndCharacterOfPosition(start).line]!.trim(),
      ts.flattenDiagnosticMessageText(messageText, "\n"),
    ]),
  );
}

/** Opens a program in the editor, and returns the position of its `|`. */
function placeCursor(program: string): number {
  source = PRELUDE + program.replace("|", "");
  return PRELUDE.length + program.indexOf("|");
}

function complete(program: string): string[] {
  const { entries = [] } = editor.getCompletionsAtPosition(PROGRAM, placeCursor(program), {}) ?? {};
  return entries.map(({ name }) => name);
}

test("every event and field in docs/reference/events.md has a type", () => {
  const page = readFileSync(join(root(), "docs", "reference", "events.md"), "utf8");
  const rows = [...page.slice(page.indexOf("\n## Runtime")).matchAll(/^\| `(\S+)` +\|(.*?)\|/gm)];
  assert.ok(rows.length > 150);
  const checks = rows.map(([, kind = "", fields = ""]) => {
    const map = kind.startsWith("lab.") ? "LabEventMap" : "ClusterEventMap";
    return `[${fields.replaceAll("`", '"').trim()}] satisfies (keyof ${map}["${kind}"])[];`;
  });
  assert.deepEqual(compile(checks.join("\n")), new Map());
});

test("nextEvent() types its result and `where` by the kind", () => {
  const wrong = [
    'nextEvent(cluster, "peer.up", { where: { peer: 1 } });',
    'nextEvent(cluster, "peer.up", { where: { pear: "peer-1" } });',
  ];
  const errors = compile(`
    (await nextEvent(cluster, "peer.up", { where: { peer: "peer-1" } })).data.peer.length;
    nextEvent(cluster, "supervisor.restart", { where: ({ data }) => data.delay > 0 });
    nextEvent(cluster, "order.paid", { where: { id: 1 } });
    nextEvent(cluster, kind, { where: ({ at }) => at > 0 });
    ${wrong.join("\n")}`);
  assert.deepEqual([...errors.keys()], wrong);
  assert.ok(complete('nextEvent(cluster, "|")').includes("peer.up"));
});

test("listeners and waits narrow an event by its kind", () => {
  const errors = compile(`
    system.on("supervisor.restart", ({ data }) => data.delay.toFixed());
    system.on("actor.crashed", ({ data }) => data.reason.error.message);
    system.on("machine.down", ({ data }) => data.machine.length);
    cluster.on("election.win", ({ data }) => data.epoch + data.peer.length + data.tally.length);
    cluster.on("download.done", ({ data }) => data.path.length);
    cluster.on("fault.link", ({ data }) => data.loss?.toFixed());
    for (const each of ["peer.up", "peer.down"] as const) cluster.on(each, (e) => e.data.peer.at(0));
    (await world.event("actor.exited")).data.reason.kind;
    (await controls.until.event("peer.role", { within: "1s" })).data.epoch.toFixed();
    const { data: exit } = await world.event("actor.exited");
    const [started] = await Promise.all([world.event("actor.started"), world.advance(1)]);
    [exit.reason.kind, started.data.module?.length];
    (await controls.until.win()).data.quorum.toFixed();
    system.on("*", (event: EventOf<SystemEventMap>) => event.kind === "key.stuck" && event.data.ms > 1);
    await createSystem({
      onEvent: (event: EventOf<SystemEventMap>) => event.kind === "key.stuck" && event.data.ms > 1,
    });
    await createCluster({
      onEvent({ kind, data }: EventOf<ClusterEventMap>) {
        if (kind === "election.win") data.epoch.toFixed();
      },
    });
    for (const runtime of ["simulation", "threads"] as const) {
      await createCluster({ runtime, supervisor: {}, files: { "peer-1": { "a.txt": "a" } } });
    }
  `);
  assert.deepEqual(errors, new Map());
});

test("programs without event types still compile", () => {
  const errors = compile(`
    const listener = (event: SystemEvent): unknown => event.data["anything"];
    for (const each of ["*", "my.event", kind]) system.on(each, listener);
    system.on("actor.exited", listener);
    system.on("*", (event) => event.kind === "my.event" && event.data["count"]);
    await createSystem({ onEvent: (event) => event.kind === "my.event" && event.data["count"] });
    await createCluster({ onEvent: listener });
    system.on("actor.exited", ({ data }) => (data["reason"] as { kind: string }).kind);
    system.on("actor.exited", ({ data }) => data["reason"] as Record<string, unknown>);
    system.on("node.down", ({ data }) => data["reason"] as { kind: string; error: { code: string } });
    system.on("job.failed", ({ data }) => data["error"] as { code: string });
    system.on("job.failed", ({ data }) => data["error"] as Record<string, unknown>);
    class HttpError extends Error { status = 500; }
    system.on("job.failed", ({ data }) => (data["error"] as HttpError).status);
    system.on("job.failed", ({ data }) => data as { error: HttpError });
    system.on("actor.crashed", ({ data }) => data as { reason: { error: HttpError } });
    system.on("job.failed", ({ data }) => data["mine"] as number);
    cluster.on("election.win", ({ data }) => [data["tally"] as string[], data["machine"]]);
    cluster.on("election.win", ({ data }) => data as { epoch: number; tally: string[] });
    const events: SystemEvent[] = [await world.event("actor.exited"), await world.event(kind)];
    cluster.on("download.progress", (event) => events.push(event));
    const waits: Happened[] = [await controls.until.event("win"), await controls.until.win()];
    let latest = await world.event("actor.exited");
    latest = await world.event("actor.started");
    let step = await controls.until.candidate();
    step = await controls.until.win();
    step = await controls.until.event("peer.down");
    const forwarded: Parameters<Cluster["on"]> = [kind, listener];
    cluster.on(...forwarded);
    const on = (_kind: string, _fn: (event: SystemEvent) => void) => ({ [Symbol.dispose]() {} });
    ({ on }) satisfies Pick<Cluster, "on"> & Pick<ActorSystem, "on">;
    ({ on: (kind, fn) => system.on(kind, fn) }) satisfies Pick<ActorSystem, "on">;
    ({ on: (kind, fn) => on(kind, fn) }) satisfies Pick<Cluster, "on">;
    const count = <K extends string>(kind: K) => system.on(kind, ({ data }) => data["count"]);
    ctx.emit("job.failed", { mine: 1 });
    const emit = <K extends string>(kind: K) => ctx.emit(kind, { count: 1 });
    ({ emit(_kind: string, _data: Record<string, unknown>) {} }) satisfies Pick<ActorContext, "emit">;
  `);
  assert.deepEqual(errors, new Map());
});

test("a kind in CustomEventMap is typed, and other kinds keep working", () => {
  const errors = compile(`${CUSTOM_KIND}
    ctx.emit("order.paid", { id: "a", cents: 1 });
    ctx.emit("order.sent", { anything: true });
    ctx.emit(kind, {});
    system.on("order.paid", ({ data }) => data.cents.toFixed());
    (await world.event("order.paid")).data.id.length;
  `);
  assert.deepEqual(errors, new Map());
});

test("misuses of events do not compile", () => {
  const misuses = [
    `cluster.on("election.win", ({ data }) => data.epoch.length);`,
    `cluster.on("election.win", ({ data }) => data.epoh + 1);`,
    `cluster.on("election.won", ({ data }) => data.epoch + 1);`,
    `cluster.on("peer.up", ({ data }) => data.incarnation + 1);`,
    `system.on("actor.exited", ({ data }) => data.reason as string);`,
    `system.on("actor.exited", (event: EventOf<SystemEventMap, "node.down">) => event);`,
    `system.on("*", (event: EventOf<SystemEventMap>) => event.kind === "actor.down");`,
    `system.on("order.paid", ({ data }) => data.cents.length);`,
    `(await world.event("supervisor.restart")).data.delay.length;`,
    `(await controls.until.event("election.win")).data.epoch.length;`,
    `ctx.emit("order.paid", { id: "a" });`,
    `ctx.emit("order.paid", { id: "a", cents: "1" });`,
    `await createCluster({ runtime: "thread" });`,
  ];
  assert.deepEqual([...compile(CUSTOM_KIND + misuses.join("\n")).keys()], misuses);
});

test("the editor completes kinds and fields, and describes a field", () => {
  assert.ok(complete(`system.on("|")`).includes("supervisor.restart"));
  assert.ok(complete(`cluster.on("|")`).includes("election.win"));
  assert.ok(complete(`world.event("|")`).includes("actor.exited"));
  assert.ok(complete(`controls.until.event("|")`).includes("peer.down"));
  assert.ok(complete(`cluster.on("election.win", ({ data }) => data.|)`).includes("tally"));
  const cursor = placeCursor(`cluster.on("election.win", ({ data }) => data.quo|rum)`);
  const { documentation } = editor.getQuickInfoAtPosition(PROGRAM, cursor)!;
  assert.equal(ts.displayPartsToString(documentation), "The number of votes needed to win.");
});
