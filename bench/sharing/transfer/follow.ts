import { rmSync } from "node:fs";
import { readFile, rename, utimes, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { createCluster } from "../../../src/p2p/cluster/mod.ts";
import type { Row } from "../../harness/section.ts";
import { median } from "../../../test/support/statistics.ts";
import { measureCost } from "./tools.ts";
import { waitForHolders, writeSmallFiles } from "./test_files.ts";

/** The number of changes. The median excludes those that coincide with a periodic scan. */
const CHANGES = 9;

/** The minimum length of one measurement, so that each includes the same idle CPU time. */
const WINDOW_MS = 2_500;

const POLL_MS = 250;
const ARRIVAL_TIMEOUT_MS = 120_000;

/** Compares the CPU time for one changed file in followed folders of `count` and 10 × `count` files. */
export async function measureOneChangedFile(folder: string, count: number): Promise<Row> {
  const small = await cpuPerChange(join(folder, "small"), count);
  const large = await cpuPerChange(join(folder, "large"), 10 * count);
  return {
    name: `one change among ${10 * count} followed files, CPU time`,
    unit: "ms",
    value: large,
    reference: { name: `among ${count} files`, value: small },
    ratios: [large / small],
    aim: "<= 2",
  };
}

/** Returns the median CPU time of the whole process for one change, in milliseconds. */
async function cpuPerChange(folder: string, count: number): Promise<number> {
  const shared = join(folder, "shared");
  const source = join(shared, "peer-1", "many");
  await writeSmallFiles(source, count, 16);
  const costs: number[] = [];
  {
    await using cluster = await createCluster({
      peers: 2,
      shared,
      folder: join(folder, "run"),
      downloads: join(folder, "downloads"),
      // Frequent heartbeats would hide the cost of the change.
      timers: { heartbeat: 500, timeoutMin: 2_000, timeoutMax: 3_000 },
    });
    await waitForHolders(cluster, `many/${Math.floor((count - 1) / 100)}/${count - 1}.bin`, 1);
    await cluster.peer(2).downloadFolder("many", { follow: true });
    const copy = join(cluster.folders(2).downloads, "many");
    await setTimeout(WINDOW_MS);
    for (let i = 0; i < CHANGES; i++) {
      const name = join("0", `${i}.bin`);
      const { cpu } = await measureCost(async () => {
        const window = setTimeout(WINDOW_MS);
        await replaceFile(join(folder, "new"), join(source, name), `change ${i}`);
        await waitForContent(join(copy, name), `change ${i}`);
        await window;
      }, false);
      costs.push(cpu * 1e3);
    }
  }
  rmSync(folder, { recursive: true });
  return median(costs);
}

/** Replaces a file and backdates it. The owner shares a file with an old date without waiting. */
async function replaceFile(temporary: string, path: string, text: string): Promise<void> {
  await writeFile(temporary, text);
  await utimes(temporary, 1e9, 1e9);
  await rename(temporary, path);
}

async function waitForContent(path: string, text: string): Promise<void> {
  const end = performance.now() + ARRIVAL_TIMEOUT_MS;
  while (await readFile(path, "utf8").catch(() => "") !== text) {
    if (performance.now() > end) throw new Error(`${path} was not updated`);
    await setTimeout(POLL_MS);
  }
}
