import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import process from "node:process";
import { test } from "node:test";
import { freePort } from "../support/free_port.ts";
import { startDatabase } from "../support/databases/databases.ts";
import { needs } from "../distributed/singleton/databases/requirement.ts";
import { eventually } from "../support/eventually.ts";
import { ON_DENO, ROOT } from "./troupe.ts";

async function readBlocks(page: string): Promise<string[]> {
  const text = await readFile(new URL(page, ROOT), "utf8");
  return [...text.matchAll(/^```\w+\n([^]*?)^```$/gm)].map(([, code = ""]) => code);
}

const [program = "", listing = ""] = await readBlocks("docs/how-to/replicas.md");
const [grants, tables, additions] = await readBlocks("docs/reference/postgres_tables.md");

test("the replicas guide's program shares a count, with only the documented grants", {
  skip: ON_DENO || needs("postgres").skip,
}, async (t) => {
  await using database = await startDatabase("postgres");
  await database.run(`CREATE ROLE app LOGIN; ${tables} ${additions} ${grants}`);

  async function startReplica() {
    const env = {
      DATABASE_URL: `postgres://app@127.0.0.1:${database.port}/postgres`,
      PASSPHRASE: "only for this test",
      PORT: String(await freePort()),
    };
    const child = spawn(process.execPath, ["--input-type=module", "--eval", program], {
      cwd: ROOT,
      env,
      stdio: "inherit",
    });
    t.after(() => child.kill("SIGKILL"));
    const exited = once(child, "exit");
    const get = (path: string) => fetch(`http://127.0.0.1:${env.PORT}${path}`);
    await eventually("readiness", () => get("/ready").then(({ ok }) => ok, () => false));
    return { visit: async () => (await get("/ada")).text(), stop: () => (child.kill(), exited) };
  }

  const [first, second] = [await startReplica(), await startReplica()];
  assert.deepEqual([await first.visit(), await second.visit()], ["1", "2"]);
  assert.deepEqual(await first.stop(), [0, null]);
  assert.equal(await second.visit(), "3");
  assert.deepEqual(await second.stop(), [0, null]);
  assert.deepEqual(await database.run(listing), [{ key: "/ada", value: 3 }]);
});
