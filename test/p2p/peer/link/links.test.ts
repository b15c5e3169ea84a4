import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Links } from "../../../../src/p2p/peer/link/links.ts";
import { createTime } from "../../sharing/download/rules/support.ts";

/**
 * Sends a query whose reply takes 4 s, to a peer that answers each probe at once and knows nothing
 * of the query. Returns how often the query was sent.
 */
async function countAttempts(isRemote: boolean, isLarge: boolean): Promise<number> {
  const { clock, after } = createTime();
  const ask = {
    uploadState: () => after(1, false),
    probe: () => after(1, { upload: false, labels: [] }),
  };
  const ref = { ask, with: () => ref, as: () => ref };
  const links = new Links({ clock }, new Map([["other", ref]]), isRemote ? [] : ["other"]);
  let attempts = 0;
  const send = (): Promise<string> => {
    attempts++;
    return after(4_000, "reply");
  };
  assert.equal(await clock.run(links.query("other", ref, send, { isLarge })), "reply");
  return attempts;
}

describe("a probe that is answered before a query", () => {
  it("does not repeat a large query to another machine, which it may have overtaken", async () => {
    assert.equal(await countAttempts(true, true), 1);
  });

  it("repeats a small query to another machine", async () => {
    assert.ok(await countAttempts(true, false) > 1);
  });

  it("repeats a large query on the same machine", async () => {
    assert.ok(await countAttempts(false, true) > 1);
  });
});
