import assert from "node:assert/strict";
import { describe, it } from "node:test";
import {
  describeBundle,
  describeChunk,
  UploadPriority,
} from "../../../../src/p2p/sharing/upload/upload_priority.ts";

const chunk = (requester, index, fileId = "f") => ({
  requester,
  content: describeChunk(fileId, index),
});
const bundle = (requester, ...fileIds) => ({ requester, content: describeBundle(fileIds) });

function afterSending(...requests) {
  const priority = new UploadPriority();
  for (const request of requests) priority.serveNext([request]);
  return priority;
}

function countReturns(priority, request) {
  return priority.takeReturns("a", Array(100).fill(request)).length;
}

describe("UploadPriority", () => {
  it("serves the chunk that was sent least often, and the first among equals", () => {
    const priority = afterSending(chunk("a", 0), chunk("b", 0), chunk("a", 1), chunk("a", 2));
    const line = [chunk("c", 0), chunk("d", 1), chunk("e", 2)];
    assert.equal(priority.serveNext(line), line[1]);
    const unsent = chunk("e", 0, "another file");
    assert.equal(priority.serveNext([line[2], unsent]), unsent);
  });

  it("serves every download that has been put off twice for each other peer", () => {
    const priority = afterSending(chunk("a", 0), chunk("a", 1));
    const waiting = [chunk("b", 0), chunk("c", 1)];
    const serve = (_, i) => {
      const { requester } = priority.serveNext([...waiting, chunk("a", i, "another file")]);
      if (requester !== "a") waiting.shift();
      return requester;
    };
    assert.equal(Array.from({ length: 6 }, serve).join(""), "aaaabc");
  });

  it("returns only other peers' requests for chunks that were sent", () => {
    const priority = afterSending(chunk("c", 2), chunk("a", 0));
    const waiting = [chunk("b", 0), chunk("b", 1), chunk("a", 2), { requester: "d" }];
    assert.deepEqual(priority.takeReturns("a", waiting), [waiting[0]]);
  });

  it("does not return the request of a peer whose reply was lost", () => {
    assert.equal(countReturns(afterSending(chunk("b", 0)), chunk("b", 0)), 0);
  });

  it("stops returning a download's requests until it has served that download", () => {
    const priority = afterSending(chunk("a", 0));
    assert.equal(countReturns(priority, chunk("b", 0)), 24);
    priority.serveNext([chunk("b", 0, "another file")]);
    assert.equal(countReturns(priority, chunk("b", 0)), 0);
    priority.serveNext([chunk("b", 1)]);
    assert.equal(countReturns(priority, chunk("b", 0)), 24);
  });

  it("returns a bundle once if all of its files were sent, in any grouping", () => {
    const priority = afterSending(bundle("a", "1", "2"), bundle("a", "3", "4"));
    assert.equal(countReturns(priority, bundle("b", "2", "3")), 1);
    assert.equal(countReturns(priority, bundle("b", "4", "5")), 0);
  });

  it("remembers the latest 128 uploads", () => {
    const priority = afterSending(...Array.from({ length: 129 }, (_, i) => chunk("a", i)));
    assert.equal(countReturns(priority, chunk("b", 0)), 0);
    assert.equal(countReturns(priority, chunk("b", 1)), 24);
  });
});
