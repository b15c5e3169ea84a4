import { execFile } from "node:child_process";
import process from "node:process";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { moduleUrl } from "../../src/actor.ts";
import { measureBesideFolder } from "./crowd/beside_folder.ts";
import type { Crowd, CrowdResult } from "./crowd/measure.ts";
import { measureSwarms } from "./crowd/swarms.ts";
import { runSelectedParts } from "../harness/parts.ts";
import type { Row, Section } from "../harness/section.ts";

const MEASURE = fileURLToPath(moduleUrl("./crowd/measure.ts", import.meta.url));
const USUAL: Crowd = { peers: 10, mib: 16, files: 1, mibPerSecond: 1, runtime: "simulation" };
const LINES: Partial<Crowd> = { mib: 8, hasLines: true };

/** Compares a crowd's time with the time in which the owner can send one copy, or with a bound. */
export const crowd: Section = {
  name: "crowd",
  title: "many peers download at once, under upload limits or over physical lines",
  async run(report) {
    const rows = await runSelectedParts(report, {
      "5-peers": () => measure("16 MiB, 5 peers", { peers: 5 }, 1.1),
      "10-peers": () => measure("16 MiB, 10 peers", {}, 1.1),
      "20-peers": () => measure("16 MiB, 20 peers", { peers: 20 }, 1.1),
      "40-peers": () => measure("8 MiB, 40 peers", { peers: 40, mib: 8 }, 1.3),
      "100-peers": () => measure("8 MiB, 100 peers", { peers: 100, mib: 8 }, 1.3),
      folder: () => measure("16 files of 1 MiB, 10 peers", { files: 16 }, 1.1),
      "small-files": () => measure("100 small files, 10 peers", { files: 100, mib: 8 }, 1.3),
      "large-chunks": () =>
        measure(
          "chunks of 512 KiB at 4 MiB/s, 5 peers",
          { peers: 5, mib: 80, mibPerSecond: 4 },
          1.1,
        ),
      threads: () => measure("16 MiB, 10 peers on threads", { runtime: "threads" }, 1.1),
      lines: async () => [
        ...await measure("lines: 8 MiB, 5 peers", { ...LINES, peers: 5 }, 1.2),
        ...await measure("lines: 8 MiB, 10 peers", LINES, 1.2),
        ...await measure("lines: 8 MiB, 20 peers", { ...LINES, peers: 20 }, 1.2),
        ...await measure("lines: 8 files of 1 MiB, 10 peers", { ...LINES, files: 8 }, 1.3),
        ...await measure("lines: 100 small files, 10 peers", { ...LINES, files: 100 }, 1.3),
      ],
      "beside-folder": measureBesideFolder,
      swarms: () => measureSwarms(report),
    });
    return {
      rows,
      notes: ["A rate limit allows a burst, so a ratio to one copy can be slightly below 1."],
    };
  },
};

async function measure(name: string, differences: Partial<Crowd>, aim: number): Promise<Row[]> {
  const crowd = { ...USUAL, ...differences };
  const { stdout } = await promisify(execFile)(process.execPath, [MEASURE, JSON.stringify(crowd)]);
  const { ms, cpuMs, peakBytes, traffic }: CrowdResult = JSON.parse(stdout);
  const boundMs = crowd.mib / crowd.mibPerSecond * 1_000;
  const reference = { name: "one copy", value: boundMs };
  const rows: Row[] = [
    { name, value: ms, unit: "ms", reference, ratios: [ms / boundMs], aim: `<= ${aim}` },
    { name: "  CPU time", value: cpuMs, unit: "ms" },
    { name: "  peak memory", value: peakBytes, unit: "B" },
  ];
  if (traffic === undefined) return rows;
  return [
    ...rows,
    { name: "  owner's copies", value: traffic.ownerCopies, unit: "" },
    { name: "  wasted bytes in %", value: traffic.wasted * 100, unit: "" },
    { name: "  requests per chunk", value: traffic.requestsPerChunk, unit: "" },
  ];
}
