import { simulate } from "../../src/testing.ts";
import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import ts from "typescript";
import { moduleUrl, Refusal, sqliteStorage, supervisor } from "../../src/mod.ts";
import { programsOf } from "./programs.ts";
import { ROOT } from "./troupe.ts";

async function importRecipe() {
  const page = await readFile(new URL("examples/queues/README.md", ROOT), "utf8");
  const [source] = programsOf("", page).flatMap(({ files }) => files.get("crawls.ts") ?? []);
  const code = ts.transpile(source, { target: ts.ScriptTarget.ES2022 })
    .replace('"troupe"', JSON.stringify(moduleUrl("../../src/mod.ts", import.meta.url)));
  return await import(`data:text/javascript,${encodeURIComponent(code)}`);
}

test("the manual's crawler accepts only the URLs whose results it can store", async (t) => {
  const { hosts, crawls } = (await importRecipe()).createCrawls(sqliteStorage(":memory:"));
  const original = globalThis.fetch;
  t.after(() => void (globalThis.fetch = original));
  globalThis.fetch = () => Promise.resolve({ status: 204 });
  await using world = await simulate({ seed: 1, root: supervisor({}, [hosts, crawls]) });
  const { ask } = world.registry.via(crawls, "site");
  const longest = `http://localhost/a${"é".repeat(503)}`; // 1,024 bytes
  await ask.add(longest);
  await assert.rejects(ask.add(`${longest}a`), Refusal);
  await assert.rejects(ask.result(`${longest}a`), Refusal);
  await world.advance(5_000);
  assert.equal(await ask.result(longest), 204);
});
