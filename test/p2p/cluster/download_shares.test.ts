import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { createCluster } from "../../../src/mod.ts";
import { costly } from "../../support/costly.ts";

const KIB = 2 ** 10;
const MIB = 2 ** 20;

/** Downloads a file from one holder for each upload rate in `rates`. */
async function downloadFrom(rates: number[], size: number, seed: number) {
  const file = { "a.bin": new Uint8Array(size).fill(7) };
  await using cluster = await createCluster({
    runtime: "simulation",
    seed,
    peers: 5,
    latency: (u) => 5 + 10 * u,
    files: Object.fromEntries(rates.map((_, i) => [`peer-${i + 1}`, file])),
  });
  await cluster.tracker();
  for (const [i, upBytesPerSecond] of rates.entries()) {
    await cluster.peer(i + 1).limit({ upBytesPerSecond });
  }
  await cluster.world.advance(1_000);
  const start = cluster.time.now();
  const reports: { at: number; rate: number; secondsLeft?: number }[] = [];
  const { from } = await cluster.peer(5).download("a.bin", {
    onProgress: (progress) => reports.push({ ...progress, at: cluster.time.now() - start }),
  });
  return { from, reports, ms: cluster.time.now() - start };
}

describe("a download from rate-limited holders", () => {
  costly.test("takes equal shares from equal holders", async () => {
    for (const [seed, rate] of [512 * KIB, MIB].entries()) {
      const { from } = await downloadFrom([rate, rate, rate, rate], 4 * MIB, seed);
      assert.deepEqual(Object.values(from), [MIB, MIB, MIB, MIB]);
    }
  });

  it("does not mistake the burst of a slow holder for its speed", async () => {
    const { from, ms } = await downloadFrom([Infinity, 256 * KIB, 256 * KIB], 8 * MIB, 1);
    assert.ok(from["peer-1"] >= 6.5 * MIB, JSON.stringify(from));
    assert.ok(ms < 2_100, `${ms} ms`);
  });

  costly.test("reports the rate and the time left although chunks are 26 s apart", async () => {
    const { reports, ms } = await downloadFrom([10_000], 2 * MIB, 1);
    const steady = reports.filter(({ at }) => at > 60_000 && at < ms - 30_000);
    assert.ok(steady.length > 10);
    for (const { at, rate, secondsLeft } of steady) {
      assert.ok(rate > 7_000 && rate < 15_000, `${rate} B/s at ${at} ms`);
      assert.ok(Math.abs(secondsLeft! - (ms - at) / 1_000) < 45, `${secondsLeft} s at ${at} ms`);
    }
  });
});
