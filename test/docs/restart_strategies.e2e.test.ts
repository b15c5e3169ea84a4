import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { run } from "../cli/fake_io.ts";
import { tempDir } from "../support/temp_dir.ts";
import { ROOT } from "./troupe.ts";

test('the matrix of "Choose a restart strategy" prints restarts and failovers', async () => {
  const page = await readFile(new URL("docs/how-to/script_a_cluster.md", ROOT), "utf8");
  await using dir = await tempDir();
  await dir.write("restarts.yaml", /^scenario: restarts\n[^`]+/m.exec(page)![0]);
  const words = /^npx troupe (run restarts\.yaml .*)$/m.exec(page)![1]
    .replace(/--runs \d+/, "--runs 1").split(" ");
  const { code, stdout } = await run(words, { cwd: dir.path });
  assert.equal(code, 0, stdout);
  assert.match(stdout, /^one_for_one +0\.2 +1\d\d ms/m);
  assert.match(stdout, /^rest_for_one +[\d.]+ +\d+ ms/m);
  assert.match(stdout, /^one_for_all +1 +[5-9]\d\d ms/m);
});
