// Crowds of downloaders finish under limits and faults, with a bounded number of requests.

import assert from "node:assert/strict";
import process from "node:process";
import { describe, test } from "node:test";
import { BURST_MS } from "../../../../src/p2p/sharing/throttles.ts";
import { budget } from "../../../support/budget.ts";
import { MIB, OWNER } from "../../../support/crowd.ts";
import fc from "../../../support/fast_check.ts";
import { startCrowd } from "./crowd_world.ts";

function assertBelow(value, limit, unit) {
  assert.ok(value < limit, `${value} ${unit}, but expected less than ${limit}`);
}

for (const [work, count] of [["one file", 1], ["medium files", 6], ["small files", 48]]) {
  describe(`a crowd that downloads ${work}`, () => {
    const shape = { peers: 7, mib: 6, count };

    test("needs few copies from the owner, and prints no warning", async (t) => {
      const warn = t.mock.method(process, "emitWarning");
      await using crowd = await startCrowd(shape);
      await crowd.downloadAll(count > 1 ? { follow: true } : {});
      assertBelow(crowd.ownerCopies(), 1.6, "copies");
      assert.equal(warn.mock.callCount(), 0);
    });

    test("does not count returned requests against the download limit", async () => {
      await using crowd = await startCrowd({ ...shape, limits: { downBytesPerSecond: MIB } });
      assertBelow(await crowd.downloadAll(), 10, "seconds");
    });

    test("gets the owner's full rate if every download names the owner", async () => {
      await using crowd = await startCrowd(shape);
      assertBelow(await crowd.downloadAll({ holder: OWNER }), 37, "seconds");
      assert.equal(crowd.ownerCopies(), 6);
    });

    test("serves a peer that can reach only the owner", async () => {
      await using crowd = await startCrowd({ ...shape, voters: 1 });
      const [lonely, ...others] = crowd.downloaders;
      crowd.cluster.faults.link([lonely], others, { loss: 1 });
      assertBelow(await crowd.downloadAll(), 36, "seconds");
    });

    test("is no slower than a lone server if two peers are very slow", async () => {
      await using crowd = await startCrowd(shape);
      for (const id of [2, 3]) await crowd.cluster.peer(id).limit({ upBytesPerSecond: 1_000 });
      assertBelow(await crowd.downloadAll(), 36, "seconds");
    });

    test("gets data again that has left with its only receiver", async () => {
      await using crowd = await startCrowd({ ...shape, voters: 1 });
      const [leaver, ...others] = crowd.downloaders;
      const interrupted = assert.rejects(crowd.download(leaver));
      await crowd.cluster.time.sleep(2_000);
      await crowd.cluster.crash(leaver, { hold: true });
      await Promise.all([interrupted, ...others.map((id) => crowd.download(id))]);
      assertBelow(crowd.ownerCopies(), 2.6, "copies");
    });
  });
}

test("a download asks a bounded number of holders for their chunk lists", async () => {
  await using crowd = await startCrowd({ peers: 24, mib: 2 });
  const countLists = () => crowd.traffic.requests.filter((name) => name === "have").length;
  const [late, ...others] = crowd.downloaders;
  await Promise.all(others.map((id) => crowd.download(id)));
  const before = countLists();
  assertBelow(before / others.length / 8, 6, "lists per chunk");
  await crowd.cluster.time.sleep(1_000);
  await crowd.download(late);
  assertBelow(countLists() - before, 6, "lists");
});

const rate = fc.constantFrom(MIB / 16, MIB / 2, MIB, 4 * MIB);
const randomCrowd = fc.record({
  seed: fc.nat(),
  count: fc.constantFrom(1, 1, 3, 24),
  loss: fc.constantFrom(0, 0.02, 0.1),
  ownerRate: rate,
  uploads: fc.constantFrom(1, 3, Infinity),
  downloaders: fc.array(
    fc.record({
      up: rate,
      down: fc.constantFrom(MIB / 4, MIB, Infinity),
      arrivalMs: fc.constantFrom(0, 0, 700, 3_000),
      namesOwner: fc.constantFrom(false, false, false, true),
      crashMs: fc.constantFrom(undefined, undefined, undefined, 600, 2_000),
    }),
    { minLength: 2, maxLength: 10 },
  ),
});

/** In any period, only a burst and the last upload may exceed the limit. */
function assertUploadLimit({ uploads }, id, bytesPerSecond) {
  const own = uploads.filter(({ from }) => from === id);
  // An upload is recorded after its data has been read.
  const readMs = 50;
  own.forEach((first, i) => {
    let sent = 0;
    for (const { at, bytes } of own.slice(i)) {
      const allowed = (at - first.at + BURST_MS + readMs) / 1_000 * bytesPerSecond;
      assertBelow(sent, allowed, `bytes from ${id}`);
      sent += bytes;
    }
  });
}

test("every download of a random crowd ends with the right bytes, within the limits", async () => {
  const check = async ({ seed, count, loss, ownerRate, uploads, downloaders }) => {
    const [peers, mib] = [downloaders.length + 1, 3];
    const limits = { upBytesPerSecond: ownerRate, uploads };
    await using crowd = await startCrowd({ peers, mib, count, seed, limits, voters: 1 });
    const { cluster, traffic } = crowd;
    const plans = downloaders.map((plan, i) => ({ ...plan, id: crowd.downloaders[i] }));
    for (const { id, up, down } of plans) {
      await cluster.peer(id).limit({ upBytesPerSecond: up, downBytesPerSecond: down });
    }
    if (loss > 0) cluster.faults.link(cluster.peers, cluster.peers, { loss });
    await Promise.all(plans.map(async ({ id, down, arrivalMs, namesOwner, crashMs }) => {
      await cluster.time.sleep(arrivalMs);
      const start = cluster.time.now();
      const download = () => crowd.download(id, namesOwner ? { holder: OWNER } : {});
      if (crashMs !== undefined) {
        const interrupted = download().catch(() => {});
        await cluster.time.sleep(crashMs);
        await Promise.all([interrupted, cluster.crash(id, { hold: true })]);
        return;
      }
      await download();
      const allowed = (cluster.time.now() - start + BURST_MS) / 1_000 * down + MIB;
      assertBelow(crowd.size, allowed, `bytes to ${id}`);
    }));
    assertUploadLimit(traffic, OWNER, ownerRate);
    for (const { id, up } of plans) assertUploadLimit(traffic, id, up);
  };
  const options = { numRuns: budget(6, 60), endOnFailure: true };
  await fc.assert(fc.property(randomCrowd, check), options);
});
