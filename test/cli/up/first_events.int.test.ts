import assert from "node:assert/strict";
import { test } from "node:test";
import { createSandbox } from "../../actors/observer/processes.ts";

test("the stored events include the first election, but a peer.up event means a restart", async () => {
  await using sandbox = await createSandbox();
  await sandbox.start("../../../src/cli/main.ts", ["up", "--no-console", "--json", "--peers", "2"]);
  const count = async (kind: string): Promise<number> =>
    (await sandbox.troupe("events", "--type", kind)).stdout.split(kind).length - 1;
  assert.equal(await count("election.boot"), 2);
  assert.equal(await count("peer.up"), 0);
});
