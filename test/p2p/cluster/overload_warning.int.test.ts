import assert from "node:assert/strict";
import process from "node:process";
import { test } from "node:test";
import { actor, child, createCluster } from "../../../src/mod.ts";
import { eventually } from "../../support/eventually.ts";
import { tempDir } from "../../support/temp_dir.ts";

/** Emits the events of an overloaded machine, because real overload depends on the hardware. */
const starver = actor((ctx) => ({
  starve(ms: number) {
    for (const peer of ["peer-1", "peer-2"]) ctx.emit("election.lag", { peer, ms });
    ctx.emit("election.stepdown", { peer: "peer-1", role: "tracker", why: "lease_lost" });
  },
}));

test("a program gets one warning about overload, with advice that suits its profile", async () => {
  const warnings: string[] = [];
  process.on("warning", ({ message }) => /overloaded/.test(message) && warnings.push(message));
  await using folder = await tempDir();
  await using cluster = await createCluster({
    peers: 2,
    profile: "crowd",
    folder: folder.path,
    children: [child({ id: "starver", name: "starver", start: starver })],
  });
  for (const ms of [500, 1_000]) await cluster.registry.via("starver").ask.starve(ms);
  await eventually("a warning", () => warnings.length > 0);
  await cluster.close();
  assert.equal(warnings.length, 1);
  assert.match(
    warnings[0]!,
    /^this machine is overloaded: threads run \d+ ms late.*"timers" option/,
  );
});
