import assert from "node:assert/strict";
import { existsSync, rmSync, utimesSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { describe, it } from "node:test";
import { controlFolder } from "../../src/actors/control/sockets.ts";
import { hintOf } from "../../src/cli/errors.ts";
import { openLogSource } from "../../src/cli/logs/files.ts";
import { csvLines } from "../../src/lab/summary/csv.ts";
import { RunFolder } from "../../src/lab/run_folder/mod.ts";
import { ON_WINDOWS } from "../support/system.ts";
import { tempDir } from "../support/temp_dir.ts";
import { FakeCluster } from "./fake_cluster.ts";
import { openControl } from "../../src/cli/control/server.ts";
import { run } from "./fake_io.ts";

describe("the CLI on unusual systems", () => {
  it("keeps sockets outside /run/user, and needs no passwd entry", (t) => {
    const { getuid } = process;
    if (getuid === undefined) return t.skip("Windows has neither");
    process.getuid = () => 4_711;
    try {
      const lasting = join(tmpdir(), "troupe-4711");
      assert.equal(controlFolder({}), lasting);
      assert.equal(controlFolder({ XDG_RUNTIME_DIR: "/run/user/4711" }), lasting);
      assert.equal(controlFolder({ XDG_RUNTIME_DIR: "/somewhere" }), join("/somewhere", "troupe"));
    } finally {
      process.getuid = getuid;
    }
  });

  it("does not remove a socket that another cluster has created at the same path", {
    skip: ON_WINDOWS && "a named pipe cannot be removed while its server runs",
  }, async () => {
    await using dir = await tempDir();
    const control = await openControl({
      env: { XDG_RUNTIME_DIR: dir.path },
      name: "otter",
      runtime: "node",
      cluster: new FakeCluster({ folder: dir.path, seed: 1 }),
      startedAt: 0,
      down: () => {},
    });
    rmSync(control.path);
    const second = createServer();
    await new Promise<void>((resolve) => second.listen(control.path, resolve));
    await control[Symbol.asyncDispose]();
    assert.ok(existsSync(control.path));
    await new Promise((resolve) => second.close(resolve));
  });

  it("selects the latest logs by modification time, not by creation time", async () => {
    await using dir = await tempDir();
    for (const [name, at] of [["younger", 2_000], ["older", 1_000]] as const) {
      utimesSync(await dir.write(`.troupe/runs/${name}/logs/peer-1.log`, ""), at, at);
    }
    await using source = await openLogSource({ run: "latest" }, { env: {}, cwd: dir.path });
    assert.equal(source.folder, join(dir.path, ".troupe", "runs", "younger", "logs"));
  });

  it("reads traces that contain Unicode line separators", async () => {
    await using dir = await tempDir();
    const event = { v: 1, kind: "files.scanned", data: { name: "a\u2028b\u0085c\rd" } };
    const text = `${JSON.stringify(event)}\n`;
    await dir.write("runs/1/events.ndjson", text + text);
    const events: unknown[] = [];
    for await (const line of new RunFolder(dir.path).events("1")) events.push(line);
    assert.deepEqual(events, [event, event]);
  });

  it("escapes scenario names in CSV that a spreadsheet would treat as formulas", () => {
    const stats = { epochs: 1, spurious: 0, unavailable: -1, failovers: [] };
    const names = ["=1+1", "@a", "-x", "plain"];
    const results = names.map((name) => ({ name, seed: "1", mode: "sim", verdict: "ok", stats }));
    const first = csvLines(results as never).slice(1).map((line) => line.split(",")[0]);
    assert.deepEqual(first, ["'=1+1", "'@a", "'-x", "plain"]);
  });

  it("exports a negative setting as a number, but no formula that begins like one", () => {
    const stats = { epochs: 1, spurious: 0, unavailable: 0, failovers: [] };
    const results = [{ name: "s", seed: "1", mode: "sim", verdict: "ok", stats }];
    const toCell = (bias: string) => csvLines(results as never, { bias })[1].split(",").at(-2);
    for (const number of ["-1", "-0.5", "-.5", "-1e-3"]) assert.equal(toCell(number), number);
    for (const text of ["-1+A1", "-1-1", "-1.2.3", "-"]) assert.equal(toCell(text), `'${text}`);
  });

  it("suggests another folder if the working directory is read-only", () => {
    const refused = (code: string, syscall: string) =>
      hintOf(Object.assign(new Error(code), { code, syscall }));
    for (const code of ["EACCES", "EPERM", "EROFS", "ENOENT"]) {
      assert.match(
        refused(code, "mkdir") ?? "",
        /^Choose a folder that you have permission to write to/,
      );
    }
    // It may be one that is read, and a full disk is another matter.
    assert.equal(refused("EACCES", "open"), undefined);
    // A file that is there was to be read; one that is not, to be made.
    const opened = (path: string) => hintOf({ code: "EACCES", syscall: "open", path });
    assert.equal(opened(process.execPath), undefined);
    assert.match(
      opened(`${process.execPath}.new`) ?? "",
      /^Choose a folder that you have permission to write to/,
    );
    assert.equal(refused("ENOSPC", "mkdir"), undefined);
  });

  it("treats an empty environment variable as unset", async (t) => {
    process.env["TROUPE_PEERS"] = "";
    t.after(() => delete process.env["TROUPE_PEERS"]);
    const { stderr } = await run(["up", "--peers", "none"], {});
    assert.match(stderr, /none/);
    assert.equal(process.env["TROUPE_PEERS"], undefined);
  });
});
