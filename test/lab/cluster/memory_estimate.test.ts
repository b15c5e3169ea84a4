import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { parseScenario } from "../../../src/lab.ts";
import type { Mode } from "../../../src/lab/core/results/run_result.ts";
import { estimateMemory } from "../../../src/lab/cluster/memory_estimate.ts";

/** Returns the estimate in whole GiB, or in another `unit`. */
async function estimate(
  cluster: string,
  work: readonly string[],
  mode: Mode = "sim",
  unit = 2 ** 30,
) {
  const entries = work.map((entry) => `{ ${entry} }`).join(", ");
  const text = `scenario: s\ncluster: { ${cluster} }\nwork: [${entries}]\nuntil: 10s`;
  return Math.round(estimateMemory((await parseScenario(text)).schedule, mode) / unit);
}

const ADD_ONE = "at: 1s, do: add-file, who: 1, file: a.bin, size: 1GiB";
const ADD_MANY = "at: every 1s, do: add-file, who: all, size: 1GiB";

describe("estimateMemory()", () => {
  it("counts only the files that are downloaded", async () => {
    assert.equal(await estimate("peers: 5", [ADD_MANY]), 0);
    assert.equal(
      await estimate("peers: 5", [ADD_MANY, "at: 2s, do: download, who: 1..3, files: 4"]),
      12,
    );
    assert.equal(
      await estimate("peers: 5", [ADD_MANY, "at: every 2s, do: download, count: 2"]),
      10,
    );
  });

  it("counts up to 16 MiB of the files that are only hashed", async () => {
    const inMib = (size: string) =>
      estimate("peers: 5", [ADD_ONE.replace("1GiB", size)], "sim", 2 ** 20);
    const base = await inMib("1KiB");
    assert.deepEqual([await inMib("10MiB") - base, await inMib("1GiB") - base], [10, 16]);
  });

  it("counts a file once, and buffers for each peer", async () => {
    const work = [ADD_ONE, "at: every 1s, do: download, who: all, file: a.bin"];
    assert.equal(await estimate("peers: 5", work), 1);
    assert.equal(await estimate("peers: 100", work), 3);
  });

  it("counts the initial files, by name or at random", async () => {
    const cluster = "peers: 4, files: { per-peer: 1, size: 1GiB }";
    assert.equal(
      await estimate(cluster, ["at: 1s, do: download, who: all, file: peer-1-1.bin"]),
      1,
    );
    assert.equal(await estimate(cluster, ["at: 1s, do: download, who: all, files: 99"]), 4);
  });

  it("leaves out the downloads of a live run, which are on disk", async () => {
    const work = [ADD_MANY, "at: 2s, do: download, who: all, files: 4"];
    assert.equal(await estimate("peers: 5", work, "live"), 0);
  });
});
