import { simulate } from "../../src/testing.ts";
import assert from "node:assert/strict";
import { test } from "node:test";
import { createCrawl, createHostQueue } from "../../examples/queues/crawls.ts";
import { keyed, Refusal, sqliteStorage, supervisor } from "../../src/mod.ts";

test("the crawler accepts only the URLs whose results it can store", async (t) => {
  const storage = sqliteStorage(":memory:");
  const hosts = createHostQueue(storage);
  const crawls = keyed({ name: "crawl", start: createCrawl(hosts), storage });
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
