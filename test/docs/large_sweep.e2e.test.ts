import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readFile, rm } from "node:fs/promises";
import { join } from "node:path";
import process from "node:process";
import { test } from "node:test";
import { NEEDS_BASH } from "../support/system.ts";
import { tempDir } from "../support/temp_dir.ts";
import { typeHere } from "./here.ts";
import { createSandbox, type Sandbox, typeLine } from "./shell.ts";
import { ROOT } from "./troupe.ts";

const hasParallel = String(spawnSync("parallel", ["--version"]).stdout).startsWith("GNU parallel");

const page = await readFile(new URL("docs/how-to/run_a_large_sweep.md", ROOT), "utf8");
const scenario = /^```yaml\n([^]*?)^```$/m.exec(page)![1]!;
const script = /^exec .*/m.exec(page)![0].replace("npx ", "");
const [direct, extend, shards, combine] = page.match(/^(npx troupe|parallel|sh) .*/gm)!;

async function print(sandbox: Sandbox, line = "", type = typeHere): Promise<string> {
  const { code, output, stdout } = await type(line.replace("npx ", ""), sandbox);
  assert.equal(code, 0, `$ ${line}\n${output}`);
  return stdout;
}

test("the guide's sweep can be extended, and GNU parallel's shards give the same table", {
  skip: NEEDS_BASH || (!hasParallel && !process.env["CI"] && "GNU parallel is not installed"),
}, async () => {
  await using dir = await tempDir();
  const sandbox = await createSandbox(dir.path);
  await dir.write("sweep.yaml", scenario);
  await dir.write("sweep.sh", script);
  const tableOf = (stdout: string): string => /^PEERS[^]*figure/m.exec(stdout)![0];
  const table = tableOf(await print(sandbox, direct));
  assert.ok((await print(sandbox, extend)).includes(/^Reused .*/m.exec(page)![0]));
  await rm(join(dir.path, ".troupe"), { recursive: true });
  await print(sandbox, shards, typeLine);
  const combined = await print(sandbox, combine, typeLine);
  assert.match(combined, /^Reused 10 of 12 runs\.$/m);
  assert.equal(tableOf(combined), table);
});

test("the job of the Slurm recipe passes a quoted value to troupe", {
  skip: NEEDS_BASH,
}, async () => {
  await using dir = await tempDir();
  const sandbox = await createSandbox(dir.path);
  await dir.write("sweep.yaml", scenario);
  await dir.write("sweep.sh", script.replace("cluster.peers=3,5", "'cluster={ peers: 3 }'"));
  const job = /^sbatch .* --wrap ('.*')$/m.exec(page)![1]!;
  await print(sandbox, `SLURM_ARRAY_TASK_ID=2 sh -c ${job}`, typeLine);
  const combined = await print(sandbox, combine, typeLine);
  assert.match(combined, /\{ peers: 3 \}/);
  assert.match(combined, /^Reused [12] of 6 runs\.$/m);
});
