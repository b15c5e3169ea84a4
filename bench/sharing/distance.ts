// Measures two machines at the ends of a line with a limited speed and a long round trip.

import { randomBytes } from "node:crypto";
import { mkdirSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Cluster, createCluster } from "../../src/mod.ts";
import { eventually } from "../../test/support/eventually.ts";
import { Line, type LineOptions } from "../../test/support/line.ts";
import { median } from "../../test/support/statistics.ts";
import { timeRsync } from "./distance/rsync_daemon.ts";
import { runSelectedParts } from "../harness/parts.ts";
import { timed } from "../harness/rounds.ts";
import type { Row, Section } from "../harness/section.ts";
import { tempFolder } from "../support/temp_folder.ts";
import { hasRsync } from "./transfer/tools.ts";

const BYTES_PER_SECOND = 50e6 / 8;
const ROUND_TRIPS_MS = [20, 200];
const SEARCHES = 5;
const SETUP_TIMEOUT_MS = 120_000;
const PASSPHRASE = "only for this bench";

/** A server, which is the tracker, and a laptop that reaches it through `line`. */
interface Network {
  readonly server: Cluster;
  readonly laptop: Cluster;
  readonly line: Line;
}

interface Workload {
  readonly name: string;
  /** The machine that shares the folder `data`, and the number and size of its files. */
  readonly owner: "server" | "laptop";
  readonly files: number;
  readonly fileBytes: number;
  /** The round trips that the bound allows, in addition to the time of the bytes on the line. */
  readonly roundTrips: number;
  /** The target for the ratio to the bound. */
  readonly aim?: string;
  /** Returns the duration, and the bytes that had to cross the line. */
  run(network: Network): Promise<{ readonly ms: number; readonly bytes: number }>;
  rsyncArgs(url: string, target: string): string[];
}

function download(name: string, files: number, fileBytes: number, aim?: string): Workload {
  return {
    name,
    owner: "server",
    files,
    fileBytes,
    roundTrips: 3,
    ...(aim !== undefined && { aim }),
    async run({ laptop }) {
      const peer = laptop.peer(1);
      const ms = await timed(async () => {
        if (files === 1) return await peer.download("data/0.bin");
        const { failed } = await peer.downloadFolder("data");
        if (failed.length > 0) throw new Error(`${failed.length} downloads failed`);
      });
      return { ms, bytes: files * fileBytes };
    },
    rsyncArgs: (url, target) => ["-a", `${url}/data`, target],
  };
}

const announcement: Workload = {
  name: "announcing 10,000 files",
  owner: "laptop",
  files: 10_000,
  fileBytes: 8,
  roundTrips: 1,
  /** A restarted tracker knows no files, so the time excludes the laptop's first scan. */
  async run({ server, line }) {
    const timeOf = (kind: "election.win" | "catalogue.complete"): Promise<number> =>
      new Promise((resolve) => server.on(kind, () => resolve(performance.now())));
    const [elected, complete] = [timeOf("election.win"), timeOf("catalogue.complete")];
    const before = line.toServer.deliveredBytes;
    await server.crash(server.peers[0]!);
    const ms = await complete - await elected;
    if ((await server.peer(1).status()).catalogue?.files !== this.files) {
      throw new Error("The tracker does not have all files");
    }
    return { ms, bytes: line.toServer.deliveredBytes - before };
  },
  rsyncArgs: (url) => ["-r", "--list-only", `${url}/data`],
};

const search: Workload = {
  name: "a search",
  owner: "server",
  files: 100,
  fileBytes: 8,
  roundTrips: 1,
  async run({ laptop }) {
    const times: number[] = [];
    for (let i = 0; i < SEARCHES; i++) times.push(await timed(() => laptop.peer(1).search("42")));
    return { ms: median(times), bytes: 0 };
  },
  rsyncArgs: (url) => ["--list-only", `${url}/data/*42*`],
};

const WORKLOADS: Readonly<Record<string, Workload>> = {
  large: download("a file of 32 MiB", 1, 32 * 2 ** 20, "<= 1.2"),
  medium: download("200 files of 300 KiB", 200, 300 * 1_024, "<= 1.2"),
  small: download("2,000 files of 4 KiB", 2_000, 4_096),
  announcement,
  search,
};

export const distance: Section = {
  name: "distance",
  title: "two machines on a line of 50 Mbit/s, with round trips of 20 and 200 ms",
  async run(report) {
    const parts = Object.entries(WORKLOADS).map(([name, each]) => [name, () => measure(each)]);
    return {
      rows: await runSelectedParts(report, Object.fromEntries(parts)),
      notes: [
        "The line is a proxy on loopback, without TCP's slow start. Each row is measured once.",
        "The bound is the time of the bytes on the line, plus three round trips for a download and one otherwise.",
        "troupe's machines are already connected. rsync connects to a daemon, and only lists files in the last two comparisons.",
      ],
    };
  },
};

async function measure(workload: Workload): Promise<Row[]> {
  await using temporary = await tempFolder();
  const shared = join(temporary.path, "shared");
  writeFiles(join(shared, "data"), workload);
  const rows: Row[] = [];
  for (const roundTripMs of ROUND_TRIPS_MS) {
    const options = { bytesPerSecond: BYTES_PER_SECOND, roundTripMs };
    const folder = join(temporary.path, `${roundTripMs}`);
    const { ms, bytes } = await measureTroupe(workload, shared, folder, options);
    const against = (name: string, value: number) =>
      ({ value: ms, unit: "ms", reference: { name, value }, ratios: [ms / value] }) as const;
    rows.push({
      name: `${workload.name}, ${roundTripMs} ms`,
      ...against("bound", bytes / BYTES_PER_SECOND * 1e3 + workload.roundTrips * roundTripMs),
      ...(workload.aim !== undefined && { aim: workload.aim }),
    });
    if (!await hasRsync()) continue;
    const argsFor = (url: string): string[] => workload.rsyncArgs(url, join(folder, "rsync"));
    const rsyncMs = await timeRsync(shared, folder, options, argsFor);
    rows.push({ name: "", ...against("rsync", rsyncMs), aim: "< 1" });
  }
  return rows;
}

/** The files look an hour old, so that troupe does not wait for them to stop changing. */
function writeFiles(folder: string, { files, fileBytes }: Workload): void {
  mkdirSync(folder, { recursive: true });
  const modified = new Date(Date.now() - 3_600_000);
  for (let i = 0; i < files; i++) {
    const path = join(folder, `${i}.bin`);
    writeFileSync(path, randomBytes(fileBytes));
    utimesSync(path, modified, modified);
  }
}

async function measureTroupe(
  workload: Workload,
  shared: string,
  folder: string,
  options: LineOptions,
): ReturnType<Workload["run"]> {
  const settingsOf = (machine: string) =>
    ({
      machine,
      peers: 1,
      profile: "wan",
      folder: join(folder, machine),
      ...(machine === workload.owner && { sharedBy: { [`${machine}-1`]: shared } }),
    }) as const;
  await using server = await createCluster({
    ...settingsOf("server"),
    network: { passphrase: PASSPHRASE, listen: "127.0.0.1:0" },
  });
  using line = await Line.open(server.place!.addresses[0]!, options);
  await using laptop = await createCluster({
    ...settingsOf("laptop"),
    network: { passphrase: PASSPHRASE, join: [line.address], learner: true },
  });
  await laptop.tracker();
  await eventually(
    "both machines' announcements",
    async () => (await server.peer(1).status()).catalogue?.peers.length === 2,
    { timeoutMs: SETUP_TIMEOUT_MS },
  );
  const result = await workload.run({ server, laptop, line });
  const carriedBytes = line.toServer.deliveredBytes + line.toClients.deliveredBytes;
  if (carriedBytes < result.bytes) throw new Error("The machines have bypassed the line");
  return result;
}
