import assert from "node:assert/strict";
import { named } from "../keys/queues/open_mailer.ts";
import {
  countColdStarts,
  measureBytesPerJob,
  measureWaitBesideSlowStarts,
  open,
} from "../keys/queues/slow_keys.ts";
import { knownIssue } from "../support/known_issue.ts";

knownIssue("Without `group`, job names can get unequal turns", {
  failsWith: /quiet job waited/,
}, async () => {
  const ms = await measureWaitBesideSlowStarts(false);
  assert.ok(ms <= 6_000, `the quiet job waited ${ms} ms`);
});

knownIssue("Without `group`, job names can get unequal turns", {
  failsWith: /jobs went first/,
}, async () => {
  await using app = await open({ concurrency: 1 }, { byKey: { a: { jobName: "newsletter" } } });
  const logins = named(20).map(({ name }) => app.keyOf(`login${name}`).ask);
  await app.control.pause();
  await app.ask.start(...named(30));
  for (const login of logins) await login.start({ name: "code", id: 1 });
  await app.world.advance(1_000);
  for (const login of logins.slice(0, -1)) await login.cancel(1);
  await app.world.advance(1_000);
  await app.control.resume();
  const position = (await app.runsAfter(5_000)).indexOf("code");
  assert.notEqual(position, -1);
  assert.ok(position <= 2, `${position} jobs went first`);
});

knownIssue(
  "Keys that start slowly lower `perGroup.rate`",
  { failsWith: /jobs began/ },
  async () => {
    const count = await countColdStarts({ perGroup: { rate: { max: 1, per: 120 } } });
    assert.ok(count >= 20, `${count} jobs began`);
  },
);

knownIssue("A blocked key with many groups causes excess writes", {
  failsWith: /bytes per job grew/,
}, async () => {
  const [few, many] = [await measureBytesPerJob(30, 12_000), await measureBytesPerJob(300, 12_000)];
  assert.ok(many <= 2 * few, `the bytes per job grew from ${few} to ${many}`);
});
