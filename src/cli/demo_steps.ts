// The steps and checks of `troupe demo`, and the sample files that they use.

import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { copyFile, mkdir, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import type { Clock } from "../actors/mod.ts";
import { pluralize } from "../actors/util/text.ts";
import { formatBytes, formatDuration } from "../actors/util/units.ts";
import type { Agreement, Cluster, Downloaded, FoundFile } from "../p2p/cluster/api.ts";
import type { ElectionLog } from "./event_analysis.ts";
import { Interrupted } from "./errors.ts";
import type { LiveRegion } from "./terminal/live_region.ts";
import { writeRandomFile } from "./sample_files.ts";
import {
  DownloadProgress,
  formatTransferSpeed,
  MIN_PROGRESS_BYTES,
  shortId,
  sortByName,
} from "./text/files.ts";
import { formatTable } from "./text/columns.ts";
import { pause, unlessAborted, Watchdog } from "./waiting.ts";
import { codeOf, isError } from "../actors/util/is_error.ts";

interface DemoContext {
  readonly cluster: Cluster;
  readonly files: DemoFiles;
  readonly elections: ElectionLog;
  readonly checks: Checks;
  readonly region: LiveRegion;
  readonly signal: AbortSignal;
  readonly timers: Pick<Clock, "setTimeout">;
  /** Prints a line with a timestamp. */
  print(text: string): void;
  /** Pauses between steps so that the user has time to read. */
  pauseForReader(): Promise<void>;
  /** Prints `text` without a timestamp. */
  show(text: string): void;
  /** Resets the watchdog that aborts the demo if it makes no progress. */
  reportProgress(): void;
}

/** The interval between queries while the tracker's file index is filling. */
const CATALOGUE_POLL_MS = 25;
/**
 * The demo stops waiting for the file index if the index has not grown for this long. On a busy
 * machine, hashing the film takes several seconds.
 */
const CATALOGUE_IDLE_TIMEOUT_MS = 20_000;
const TIMEOUT_CODES: readonly unknown[] = ["no_tracker", "timeout"];
const RETRY_DELAY_MS = 100;

export async function runDemoSteps(stage: DemoContext): Promise<void> {
  const { cluster, signal, print, show, pauseForReader } = stage;
  const first = await persist(signal, () => cluster.tracker({ signal }));
  // The first election may have finished before the demo subscribed to events.
  stage.elections.recordTracker(first.tracker, first.epoch);
  stage.reportProgress();
  print(
    `all peers follow the tracker (leader) ${first.tracker}, epoch ${first.epoch}${
      formatVotes(stage, first.epoch)
    }`,
  );
  await pauseForReader();
  const files = await waitForFullCatalogue(stage, "peer-1");
  show(formatFiles(files, cluster.peers.length));
  await pauseForReader();
  await searchNotes(stage);
  await pauseForReader();

  const before = await download(stage, "peer-1", fileId(files, FILM), FILM);
  await verifyDownload(stage, before, "peer-3", FILM);
  await checkDetachedBuffers(stage, before);

  await pauseForReader();

  // On a busy machine, the tracker may have changed since the first election.
  const old = await persist(signal, () => cluster.tracker({ signal }));
  const second = await crashTracker(stage, old);
  await pauseForReader();
  // Pick a bystander to query: a peer that is neither the crashed tracker, which has just
  // restarted, nor the new tracker.
  const witness = cluster.peers.find((peer) => peer !== old.tracker && peer !== second.tracker);
  await waitForFullCatalogue(stage, witness ?? second.tracker);
  await downloadAgain(stage, before, old.tracker);
  await downloadSmallFiles(stage, second.tracker);

  const conflicts = stage.elections.conflicts.map(({ epoch, trackers }) =>
    `${trackers.join(" and ")} in epoch ${epoch}`
  );
  stage.checks.check(
    `no epoch had two trackers (${pluralize(stage.elections.epochs.length, "epoch")} seen)`,
    conflicts.length === 0 && stage.elections.epochs.length >= 2,
    conflicts.join(", ") || "the events show fewer than two epochs",
  );
}

/**
 * Repeats `request` while it times out, because the cluster's time limits also expire on a machine
 * that is merely slow. If the demo stalls during the retries, rejects with the last timeout.
 */
async function persist<T>(signal: AbortSignal, request: () => Promise<T>): Promise<T> {
  let timeout: unknown;
  for (;;) {
    try {
      return await unlessAborted(request(), signal);
    } catch (error) {
      if (signal.aborted) throw signal.reason instanceof Interrupted ? error : timeout ?? error;
      if (!TIMEOUT_CODES.includes(codeOf(error))) throw error;
      timeout = error;
    }
    await pause(RETRY_DELAY_MS, signal).catch(() => {});
  }
}

/** A narrower table than that of `list net`, so that it fits into 80 columns. */
function formatFiles(files: readonly FoundFile[], peerCount: number): string {
  return formatTable(
    ["name", { title: "size", align: "right" }, "file id", "holders"],
    sortByName(files).map(({ name, size, fileId, holders }) => [
      name,
      formatBytes(size),
      shortId(fileId),
      holders.length === peerCount ? "all peers" : holders.join(", "),
    ]),
  );
}

/** Returns an empty string if the votes of `epoch` are unknown. */
function formatVotes({ elections, cluster }: DemoContext, epoch: number): string {
  const votes = elections.votes(epoch);
  return votes === undefined ? "" : `, elected by ${votes} of ${cluster.peers.length} votes`;
}

/**
 * Polls a peer until its listing of the network contains all demo files, records a check, and
 * returns the listing. Polling is needed because a newly elected tracker starts without a file
 * index and fills it as the peers report their files.
 */
async function waitForFullCatalogue(
  { cluster, files, checks, signal, timers, reportProgress }: DemoContext,
  peerId: string,
): Promise<FoundFile[]> {
  const wanted = [...files.versions.values()].reduce((sum, versions) => sum + versions, 0);
  using standstill = new Watchdog(CATALOGUE_IDLE_TIMEOUT_MS, timers);
  let seen: FoundFile[] = [];
  let problem: unknown;
  while (!standstill.signal.aborted) {
    try {
      const before = seen.length;
      seen = await unlessAborted(cluster.peer(peerId).network(), signal);
      if (seen.length > before) {
        standstill.reset();
        reportProgress();
      }
      if (seen.length === wanted) break;
    } catch (error) {
      // The query fails while there is no tracker, so retry.
      signal.throwIfAborted();
      problem = error;
    }
    await pause(CATALOGUE_POLL_MS, signal);
  }
  checks.check(
    `${peerId} sees all ${wanted} files shared by ${cluster.peers.length} peers`,
    seen.length === wanted,
    seen.length === 0 && isError(problem) ? problem.message : `it sees ${seen.length}`,
  );
  return seen;
}

/** Two peers use this file name for different contents, so both versions must be found. */
async function searchNotes({ cluster, checks, signal, print }: DemoContext): Promise<void> {
  const found = await persist(signal, () => cluster.peer("peer-4").search(NOTES));
  const versions = found.map(({ fileId, holders }) =>
    `${fileId.slice(0, 8)} at ${holders.join(", ")}`
  );
  print(`peer-4 searches for ${NOTES}: ${versions.join("; ") || "nothing"}`);
  checks.check(
    "two files with the same name but different contents are listed separately",
    found.length === 2 && new Set(found.map((file) => file.fileId)).size === 2,
    `${found.length} found`,
  );
}

/** `file` is a name or a file ID, and `name` is the name to display. */
async function download(
  { cluster, region, signal, print, reportProgress }: DemoContext,
  peer: string,
  file: string,
  name: string,
  holder?: string,
): Promise<Downloaded> {
  const progress = new DownloadProgress(region, `${peer} ${name}`);
  try {
    const done = await persist(signal, () =>
      cluster.peer(peer).download(file, {
        signal,
        onProgress(transfer) {
          reportProgress();
          progress.update(transfer);
        },
        ...(holder === undefined ? {} : { holder }),
      }));
    progress.end();
    reportProgress();
    const from = Object.keys(done.from).join(" and ");
    print(
      `${peer} downloaded ${name}${from === "" ? "" : ` from ${from}`}: ${
        formatTransferSpeed(done)
      }`,
    );
    return done;
  } finally {
    progress.end();
  }
}

/** Compares the SHA-256 hash with that of the original, which the peer `source` shares. */
async function verifyDownload(
  { cluster, checks, signal, print, reportProgress }: DemoContext,
  done: Downloaded,
  source: string,
  name: string,
): Promise<void> {
  if (done.size >= MIN_PROGRESS_BYTES) print(`comparing ${name} with the original`);
  const original = `${cluster.folders(source).shared}/${name}`;
  const [sourceBytes, copy] = await unlessAborted(
    Promise.all([sha256(original, reportProgress), sha256(done.path, reportProgress)]),
    signal,
  );
  checks.check(
    `SHA-256 of the downloaded ${name} matches the original (${copy.slice(0, 8)})`,
    sourceBytes === copy,
    `original ${sourceBytes.slice(0, 16)}, download ${copy.slice(0, 16)}`,
  );
}

/** A transferred buffer is detached in the thread that sent it, and a copied buffer is not. */
async function checkDetachedBuffers(
  { cluster, checks, signal }: DemoContext,
  done: Downloaded,
): Promise<void> {
  // An empty file has no chunks.
  if (done.size === 0) return;
  let [chunks, detached] = [0, 0];
  for (const sender of Object.keys(done.from)) {
    const { sent } = await persist(signal, () => cluster.peer(sender).status());
    chunks += sent?.chunks ?? 0;
    detached += sent?.detached ?? 0;
  }
  checks.check(
    `chunks move without a copy: ${detached} of ${
      pluralize(chunks, "buffer")
    } detached at the sender`,
    chunks > 0 && detached === chunks,
  );
}

async function crashTracker(stage: DemoContext, old: Agreement): Promise<Agreement> {
  const { cluster, signal } = stage;
  const from = performance.now();
  await unlessAborted(cluster.crash(old.tracker, "terminate"), signal);
  const [next] = await Promise.all([
    reportFailover(stage, old, from),
    searchDuringFailover(stage, old.tracker, from),
  ]);
  return next;
}

/** Two peers share the album, so one holder survives the crash. */
async function searchDuringFailover(
  { cluster, checks, signal, print }: DemoContext,
  crashed: string,
  crashedAt: number,
): Promise<void> {
  const peer = crashed === "peer-1" ? "peer-3" : "peer-1";
  print(`${peer} searches for ${ALBUM} during the failover`);
  const found = await persist(signal, () => cluster.peer(peer).search(ALBUM));
  const took = formatDuration(performance.now() - crashedAt);
  checks.check(
    `the search finds ${ALBUM}, ${took} after the crash`,
    found.length === 1,
    `${found.length} found`,
  );
}

async function reportFailover(
  stage: DemoContext,
  old: Agreement,
  crashedAt: number,
): Promise<Agreement> {
  const { cluster, checks, elections, signal, print, reportProgress } = stage;
  const next = await persist(signal, () => cluster.tracker({ above: old.epoch, signal }));
  reportProgress();
  const agreed = performance.now() - crashedAt;
  const failover = elections.failover();
  print(
    failover === undefined
      ? `all peers follow ${next.tracker}, epoch ${next.epoch}, ${
        formatDuration(agreed)
      } after the crash`
      : `win after ${formatDuration(failover.total)}` +
        (failover.parts === undefined
          ? ""
          : ` = ${formatDuration(failover.parts.notice)} to detect the crash + ` +
            `${formatDuration(failover.parts.elect)} to elect`) +
        `; all peers follow ${next.tracker}, epoch ${next.epoch}; failover ${
          formatDuration(agreed)
        }`,
  );
  checks.check(
    `the new tracker's epoch is higher (${old.epoch} -> ${next.epoch})`,
    next.epoch > old.epoch,
  );
  return next;
}

/**
 * Downloads the large file to a second peer, from a holder that did not serve the first download.
 */
async function downloadAgain(
  stage: DemoContext,
  before: Downloaded,
  crashed: string,
): Promise<void> {
  const { cluster, checks, signal, print } = stage;
  const peer = ["peer-2", "peer-4"].find((id) => id !== crashed) ?? "peer-2";
  const [found] = await persist(signal, () => cluster.peer(peer).search(FILM));
  const holders = found?.holders ?? [];
  print(`${peer} searches for ${FILM}: available from ${holders.join(", ") || "no peer"}`);
  checks.check("a peer shares the files that it has downloaded", holders.includes("peer-1"));
  if (found === undefined) return;
  const up = cluster.view().filter((view) => view.up).map(({ id }) => id);
  const another = holders.find((holder) =>
    before.from[holder] === undefined && holder !== peer && up.includes(holder)
  );
  const done = await download(stage, peer, found.fileId, FILM, another);
  const source = holders.includes("peer-3") ? "peer-3" : "peer-5";
  await verifyDownload(stage, done, source, FILM);
}

/** Downloads and verifies two small files, using a peer other than `peer`. */
async function downloadSmallFiles(stage: DemoContext, peer: string): Promise<void> {
  const asking = ["peer-1", "peer-2"].find((id) => id !== peer) ?? "peer-1";
  await verifyDownload(stage, await download(stage, asking, EMPTY, EMPTY), "peer-3", EMPTY);
  await verifyDownload(stage, await download(stage, asking, SONG, SONG), "peer-4", SONG);
}

/** Returns the ID of the file called `name`, or `name` itself if the file is not listed. */
function fileId(files: readonly FoundFile[], name: string): string {
  return files.find((file) => file.name === name)?.fileId ?? name;
}

/** Prints the result of each check and counts the passes and failures. */
export class Checks {
  #failed = 0;
  #passed = 0;
  readonly #print: (mark: "ok" | "FAIL", text: string) => void;

  constructor(print: (mark: "ok" | "FAIL", text: string) => void) {
    this.#print = print;
  }

  /** `seen` is the actual result, which is printed only if the check failed. */
  check(text: string, held: boolean, seen = ""): void {
    if (held) this.#passed++;
    else this.#failed++;
    this.#print(held ? "ok" : "FAIL", held || seen === "" ? text : `${text}: ${seen}`);
  }

  get failed(): number {
    return this.#failed;
  }

  get passed(): number {
    return this.#passed;
  }
}

const MIB = 1024 * 1024;

const FILM = "film.bin";
/** Big enough to show a moving progress bar, and small enough to download quickly. */
export const DEFAULT_FILM_BYTES: number = 96 * MIB;
/** A file of a few MiB whose size is not a multiple of the chunk size. */
const ALBUM = "album.zip";
/** The name that two peers use for different contents. */
const NOTES = "notes.txt";
const EMPTY = "empty.txt";
/** The name of the file that is in a subfolder. */
const SONG = "music/song.txt";

interface DemoFiles {
  /** The number of distinct contents for each file name, which `list net` is expected to show. */
  readonly versions: ReadonlyMap<string, number>;
}

/** Gives five peers unique, common, conflicting, empty, nested and large files. */
export async function makeDemoFiles(
  shared: string,
  filmSize: number,
  signal: AbortSignal,
): Promise<DemoFiles> {
  const small: [peer: number, name: string, content: string][] = [
    [1, NOTES, "Notes from peer-1: buy bread.\n"],
    [2, NOTES, "Notes from peer-2: same file name, different contents.\n"],
    [3, EMPTY, ""],
    [4, SONG, "do re mi\n"],
  ];
  for (let peer = 1; peer <= 5; peer++) {
    small.push([peer, `unique_to_peer${peer}.txt`, `Only peer-${peer} has this file.\n`]);
    small.push([peer, "common.txt", "Every peer has this file.\n"]);
  }
  for (const [peer, name, content] of small) {
    const path = join(shared, `peer-${peer}`, name);
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, content);
  }
  await writeToTwoPeers(shared, ALBUM, 5 * MIB + 12_345, [2, 4], signal);
  await writeToTwoPeers(shared, FILM, filmSize, [3, 5], signal);
  return { versions: countVersions(small) };
}

/**
 * Returns the number of distinct contents for each demo file name, including the two large files.
 */
function countVersions(small: readonly (readonly [number, string, string])[]): Map<string, number> {
  const contents = new Map([ALBUM, FILM].map((name) => [name, new Set([""])]));
  for (const [, name, content] of small) {
    contents.set(name, (contents.get(name) ?? new Set()).add(content));
  }
  return new Map([...contents].map(([name, versions]) => [name, versions.size]));
}

/** Both peers get the same `size` random bytes. */
async function writeToTwoPeers(
  shared: string,
  name: string,
  size: number,
  [first, second]: readonly [number, number],
  signal: AbortSignal,
): Promise<void> {
  const path = join(shared, `peer-${first}`, name);
  await writeRandomFile(path, size, signal);
  await copyFile(path, join(shared, `peer-${second}`, name));
}

/** Returns the SHA-256 hash of a file in hexadecimal. */
async function sha256(path: string, reportProgress: () => void): Promise<string> {
  const hash = createHash("sha256");
  for await (const chunk of createReadStream(path, { highWaterMark: MIB })) {
    hash.update(chunk);
    reportProgress();
  }
  return hash.digest("hex");
}
