import assert from "node:assert/strict";
import { test } from "node:test";
import { runSystem } from "./support.ts";

test("a client's link loses its calls on real threads until the fault ends", async () => {
  const { verdict, lines, fired } = await runSystem(
    "./retrying.ts",
    `params: { detects: true, each: 1 }
faults: [{ at: 0ms, do: link, who: client 1, loss: 100%, to: s1 }]
until: 3s
quiet: 60s`,
    "live",
  );
  assert.equal(verdict, "pass");
  const reply = lines.find(({ data }) => data?.["client"] === "client 1")!;
  assert.deepEqual([reply.data!["outcome"], reply.t >= fired[0]!.undoneAt!], ["ok", true]);
});
