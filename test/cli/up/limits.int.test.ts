import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import process from "node:process";
import { test } from "node:test";
import { complete } from "../../../src/cli/console/line_editor.ts";
import { PROGRAM } from "../../docs/troupe.ts";
import { tempDir } from "../../support/temp_dir.ts";
import { run } from "../fake_io.ts";

/** Runs the real program, with its sockets and its state in `cwd`. */
function troupe(cwd: string, line: string, input = "") {
  const [command = "", ...args] = [...PROGRAM, ...line.split(" ")];
  const env = { ...process.env, XDG_RUNTIME_DIR: cwd, XDG_STATE_HOME: cwd };
  return spawnSync(command, args, { cwd, env, input, encoding: "utf8", timeout: 90_000 });
}

test("up limits every peer, and an attached console changes the limits of one", async () => {
  await using dir = await tempDir();
  const limits = "--upload-limit 1MiB/s --download-limit 512kB/s";
  const up = troupe(dir.path, `up -n 2 ${limits} --detach --name mine --for 3m`);
  assert.equal(up.status, 0, up.stderr);
  using _down = { [Symbol.dispose]: () => void troupe(dir.path, "down mine") };
  const script = ["limit", "limit up unlimited down 2 MiB/s", "restart", "limit", "use 2", "limit"];
  const { stdout, stderr, status } = troupe(dir.path, "attach mine/1", `${script.join("\n")}\n`);
  assert.equal(status, 0, stderr);
  assert.deepEqual(stdout.split("\n").filter((line) => line.includes(": up")), [
    "peer-1: up 1.0 MiB/s, down 500 KiB/s",
    "peer-1: up unlimited, down 2.0 MiB/s",
    "peer-1: up unlimited, down 2.0 MiB/s",
    "peer-2: up 1.0 MiB/s, down 500 KiB/s",
  ]);
});

test("up and the console reject an invalid limit, and show a valid one", async () => {
  await using dir = await tempDir();
  for (const rate of ["0", "8Mb/s", "500kb/s", "fast", "1MiB/min"]) {
    const { code, stderr } = await run(["up", "--upload-limit", rate]);
    assert.equal(code, 2);
    assert.match(stderr, /--upload-limit.*500kB\/s/s);
    const typed = await run(["up", "-q"], { stdin: `limit down ${rate}\n`, cwd: dir.path });
    assert.equal(typed.code, 1);
    assert.match(typed.stderr, /Invalid download limit.*500kB\/s/s);
  }
  const { stderr } = await run(["up", "-q"], { stdin: "limit 1MiB/s\n", cwd: dir.path });
  assert.match(stderr, /Usage: limit \[up <rate>\] \[down <rate>\]/);
});

test("the console completes the arguments of limit", () => {
  const candidates = (line: string) => complete(line, { peers: [], files: [] })[0].join();
  assert.match(candidates("limit d"), /^down/);
  assert.match(candidates("limit up 1MiB/s down u"), /^unlimited/);
});
