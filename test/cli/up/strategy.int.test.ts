import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import process from "node:process";
import { test } from "node:test";
import { createCluster } from "../../../src/mod.ts";
import { PROGRAM } from "../../docs/troupe.ts";
import { tempDir } from "../../support/temp_dir.ts";
import { run } from "../fake_io.ts";

/** Runs the real program, with its sockets and its state in `cwd`. */
function troupe(cwd: string, line: string, input = "") {
  const [command = "", ...args] = [...PROGRAM, ...line.split(" ")];
  const env = { ...process.env, XDG_RUNTIME_DIR: cwd, XDG_STATE_HOME: cwd };
  return spawnSync(command, args, { cwd, env, input, encoding: "utf8", timeout: 90_000 });
}

test("up --strategy sets the strategy, and commands can crash the supervisor", async () => {
  await using dir = await tempDir();
  const up = troupe(dir.path, "up -n 2 --strategy one_for_all --detach --name mine --for 3m");
  assert.equal(up.status, 0, up.stderr);
  using _down = { [Symbol.dispose]: () => void troupe(dir.path, "down mine") };
  const console = troupe(dir.path, "attach mine/1", "crash supervisor\ndetach\n");
  assert.match(console.stdout, /^crashed the supervisor.*\ntracker is peer-\d, epoch/m);

  const env = { XDG_RUNTIME_DIR: dir.path, XDG_STATE_HOME: dir.path };
  const command = (line: string) => run(line.split(" "), { env, cwd: dir.path });
  const { stdout } = await command("crash mine/supervisor --json");
  assert.equal(JSON.parse(stdout).crashed, "supervisor");
  for (const option of ["--hold", "--for 1s", "--how hang"]) {
    const { code, stderr } = await command(`crash mine/supervisor ${option}`);
    assert.deepEqual([code, /The supervisor can/.test(stderr)], [2, true]);
  }
  const sibling = troupe(dir.path, "attach mine/1", "crash 2\ndetach\n");
  assert.match(sibling.stdout + sibling.stderr, /peer-1 is down: stopped/);
});

test("without --strategy, the error of crash supervisor names the option", async () => {
  await using dir = await tempDir();
  const { status, stderr } = troupe(dir.path, "up -n 1", "crash supervisor\n");
  assert.equal(status, 1);
  assert.match(stderr, /troupe up --strategy one_for_one/);
});

test("up rejects a strategy that --no-restart leaves without effect", async () => {
  const { code, stderr } = await run(["up", "--strategy", "one_for_all", "--no-restart"]);
  assert.equal(code, 2);
  assert.match(stderr, /--strategy one_for_all has no effect with --no-restart/);
});

test("crash points to troupe up if the cluster belongs to a script", async () => {
  await using dir = await tempDir();
  // This file has its own process.
  const env = { XDG_RUNTIME_DIR: dir.path };
  Object.assign(process.env, env);
  await using _cluster = await createCluster({
    peers: 1,
    folder: dir.path,
    observe: { name: "mine" },
  });
  const { stderr } = await run(["crash", "mine/supervisor"], { env });
  assert.match(stderr, /read-only[^]*start the cluster with troupe up/);
});
