import assert from "node:assert/strict";
import { test } from "node:test";
import { tempDir } from "../../support/temp_dir.ts";
import { run } from "../fake_io.ts";

test("heal names a peer that is held down, and logs is another name for log", async () => {
  await using dir = await tempDir();
  const stdin = "crash 3 hold\nheal\nlogs 3\n";
  const { stdout } = await run(["up", "-q"], { stdin, cwd: dir.path });
  assert.match(stdout, /^peer-3 is down: to start it, run restart peer-3$/m);
  assert.doesNotMatch(stdout, /nothing to heal/);
  assert.match(stdout, /peer-3\.log$/m);
});
