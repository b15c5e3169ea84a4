import assert from "node:assert/strict";
import { test } from "node:test";
import { createCluster } from "../../../src/mod.ts";
import { warningsIn } from "../../support/spelling.ts";

test("a simulation warns of each invalid file, and shares the bytes of an ArrayBuffer", async () => {
  const valid = { "a/text": "abc", "bytes": Uint8Array.of(1) };
  const invalid = {
    "buffer": new ArrayBuffer(20_000),
    "folder": { "plan.txt": "hello" },
    "sized": { size: 5 },
  };
  const files = { "peer-1": { ...valid, ...invalid as object } };
  const warnings = await warningsIn(async () => {
    await using cluster = await createCluster({ runtime: "simulation", seed: 1, peers: 1, files });
    const shared = await cluster.peer(1).files();
    assert.equal(shared.find(({ name }) => name === "buffer")?.size, 20_000);
  });
  assert.equal(warnings.length, 3, warnings.join("\n"));
  assert.match(warnings[0]!, /files\["peer-1"\]\["buffer"\] .* Pass new Uint8Array\(buffer\)/);
  assert.match(warnings[1]!, /\["folder"\] .* a path such as "a\/b.txt"/);
  assert.match(warnings[2]!, /\["sized"\] .* may share an empty file/);
});
