import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import process from "node:process";
import { test } from "node:test";
import { freePort } from "../../bench/free_port.ts";
import { startDatabase } from "../../bench/singleton/databases.ts";
import { CREATE_TABLES } from "../../src/distributed/shards/database/schema.ts";
import { needs } from "../distributed/singleton/databases/requirement.ts";
import { eventually } from "../support/eventually.ts";
import { ON_DENO, ROOT } from "./troupe.ts";

const guide = await readFile(new URL("docs/how-to/replicas.md", ROOT), "utf8");
const [program = "", setup = "", listing = ""] = [...guide.matchAll(/^```\w+\n([^]*?)^```$/gm)]
  .map(([, code]) => code);

test("the replicas guide shows the tables that troupe creates", () => {
  assert.equal(setup.split("\nGRANT")[0], CREATE_TABLES);
});

test("the replicas guide's program shares a count, with only the documented grants", {
  skip: ON_DENO || needs("postgres").skip,
}, async (t) => {
  await using database = await startDatabase("postgres");
  await database.run(`CREATE ROLE app LOGIN; ${setup}`);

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
