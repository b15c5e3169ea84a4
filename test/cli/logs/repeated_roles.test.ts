import assert from "node:assert/strict";
import { test } from "node:test";
import { tempDir } from "../../support/temp_dir.ts";
import { run } from "../fake_io.ts";

test("logs reports once for each election that a peer has no tracker", async () => {
  await using dir = await tempDir();
  const roles = [
    { role: "follower", epoch: 1 },
    { role: "candidate", epoch: 2 },
    { role: "follower", epoch: 2 },
    { role: "follower", epoch: 3 },
    { role: "follower", epoch: 3, tracker: "peer-2" },
    { role: "follower", epoch: 3 },
  ];
  const lines = roles.map((role, atMs) => {
    const time = new Date(atMs).toISOString();
    return `${JSON.stringify({ v: 1, time, atMs, kind: "peer.role", peer: "peer-1", ...role })}\n`;
  });
  await dir.write("logs/peer-1.log", lines.join(""));
  async function count(level: string): Promise<number | undefined> {
    const { stdout } = await run(["logs", "--run", ".", "--level", level], { cwd: dir.path });
    return stdout.match(/has no tracker/g)?.length;
  }
  assert.equal(await count("detail"), 2);
  assert.equal(await count("all"), 4);
});
