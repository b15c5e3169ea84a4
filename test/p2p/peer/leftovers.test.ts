import assert from "node:assert/strict";
import { test } from "node:test";
import { actor } from "../../../src/actor.ts";
import { removeLeftovers } from "../../../src/p2p/peer/peer_components.ts";
import { simulate } from "../../../src/testing.ts";

const DAY_MS = 24 * 60 * 60_000;
const FOLDER = "/downloads/.troupe";
const [WANTED, ABANDONED] = ["a", "b"].map((digit) => digit.repeat(64));

test("removeLeftovers() keeps a wanted partial download whose folder the scan also finds", async () => {
  await using world = await simulate({ seed: 1 });
  const peer = await world.system.spawn(actor((ctx) => ({
    async beginDownload(fileId: string) {
      await ctx.disk.makeDirectory(FOLDER);
      const file = await ctx.disk.open(`${FOLDER}/${fileId}.part`, "create");
      await file.close();
    },
    async cleanUp() {
      const isWanted = (fileId: string) => Promise.resolve(fileId === WANTED);
      await removeLeftovers(ctx, "/downloads", () => Promise.resolve([FOLDER]), isWanted);
      return (await ctx.disk.list(FOLDER)).map(({ name }) => name);
    },
  })));
  for (const fileId of [WANTED, ABANDONED]) await peer.ask.beginDownload(fileId);
  await world.advance(31 * DAY_MS);
  assert.deepEqual(await peer.ask.cleanUp(), [`${WANTED}.part`]);
});
