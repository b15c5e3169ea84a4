import assert from "node:assert/strict";
import { test } from "node:test";
import { LargeClearError } from "../../../../src/actors/durable/clears.ts";
import { storageWith } from "./fake_storage.ts";
import { openInboxes } from "./inbox.ts";

/** Returns whether a removal that takes `removalMs` has finished when its clear replies. */
async function finishesBeforeReply(removalMs: number): Promise<boolean> {
  let isFinished = false;
  const storage = storageWith((ctx) => ({
    save(_key, { cleared, markers }) {
      if (cleared !== undefined) return Promise.reject(new LargeClearError());
      isFinished = markers?.[0][1] === null;
      return Promise.resolve();
    },
    clears: {
      listKeys: () => Promise.resolve([]),
      readMarkers: () => Promise.resolve([["", "[]"]]),
      removeBatch: () => ctx.sleep(removalMs).then(() => undefined),
    },
  }));
  await using app = await openInboxes(storage);
  await app.via("a").ask.clear();
  return isFinished;
}

test("the reply to a large clear waits up to two seconds for the removal", async () => {
  assert.equal(await finishesBeforeReply(1_900), true);
  assert.equal(await finishesBeforeReply(2_100), false);
});
