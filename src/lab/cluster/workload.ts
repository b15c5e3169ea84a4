// Simulates users during a run by making peers arrive, download, search, change files and leave.

import type { Writable } from "../core/faults/fired_faults.ts";
import { type Random, type SystemEvent, toError } from "../../actors/mod.ts";
import type { SeenDownload } from "./checks/observations.ts";
import { checkSafeName } from "../../p2p/sharing/safe_name.ts";
import { checkLimits, type TransferLimits } from "../../p2p/peer/args.ts";
import { omitUndefined, type PlannedWork, type Span } from "../core/schedule/schedule.ts";
import { defaultTargetOf, UNLIMITED, type WorkDetails } from "./work_keys.ts";
import { planArrivals } from "./arrivals.ts";
import type { DownloadLog } from "./download_log.ts";
import { randomForFiring, sampleSpan, shuffled } from "../core/randomness.ts";
import { GeneratedFile } from "./generated_file.ts";
import type { KnownFile, Stage } from "./stage.ts";
import type { ActionRequest } from "./notes/group_notes.ts";
import type { NoteDraft } from "../core/notes/run_notes.ts";
import { describeIdleWork, describeTooFewPeers } from "./notes/work_notes.ts";
import type { Recorder } from "../core/recorder.ts";
import { resolveTargets } from "../core/faults/resolve_fault.ts";

/** Default size of a file that the `addFile` action creates. */
export const DEFAULT_FILE_BYTES: number = 64 * 1024;
/** Delay before a failed download or change of limits is retried. */
const RETRY_DELAY_MS = 250;

/** Options of a {@linkcode Workload}. Times are milliseconds since the start of the run. */
interface WorkloadOptions {
  /** The cluster and its files. */
  readonly stage: Stage;
  /** Records workload actions in the event trace. */
  readonly recorder: Recorder;
  /** Records the requested downloads. */
  readonly downloads: DownloadLog;
  /** The seed for random choices. */
  readonly seed: string;
  /** The generated files, by name. */
  readonly files: Map<string, KnownFile>;
  /** Called if an action does less than it states. */
  onNote(work: PlannedWork, note: NoteDraft): void;
  /** Returns the current time. */
  now(): number;
  /** Calls `fn` at `time`. Dispose of the result to cancel the call. */
  at(time: number, fn: () => void): Disposable;
}

interface DownloadOutcome {
  readonly seen: SeenDownload;
  /** Whether the file has arrived since the request, also through a running download. */
  readonly hasArrived: boolean;
}

/** Makes peers share and download files during a run. Interrupted downloads are retried. */
export class Workload {
  readonly #options: WorkloadOptions;
  readonly #requests: ActionRequest[] = [];
  readonly #targets = new Map<string, Set<string>>();
  /** The names of the files that scenario actions have requested, by peer ID. */
  readonly #requested = new Map<string, Set<string>>();
  readonly #work = new Set<Promise<unknown>>();
  /** The timers of the peers that have not arrived yet. */
  readonly #arrivals = new Set<Disposable>();
  /** The time at which each peer is due to leave, by peer ID. */
  readonly #leaveAt = new Map<string, number>();
  readonly #departures = new Map<string, number>();
  /** The limits that scenario actions gave each peer, by peer ID. */
  readonly #limits = new Map<string, TransferLimits>();
  readonly #listeners = new Set<() => void>();
  #isClosed = false;
  /** Failed downloads are not retried after this time. Unlimited until all faults are undone. */
  #retryDeadline = Infinity;
  #lastDone = 0;

  constructor(options: WorkloadOptions) {
    this.#options = options;
    // A fault can restart a peer that has left.
    options.recorder.subscribe(({ kind, data }) => {
      if (kind === "peer.up") this.#departures.delete(String(data["peer"]));
    });
  }

  /** The time at which each peer left after its download, by peer ID. */
  get departures(): ReadonlyMap<string, number> {
    return this.#departures;
  }

  /** Each download and search, with the action that started it. */
  get requests(): readonly ActionRequest[] {
    return this.#requests;
  }

  /** The peers that each action has selected, by the action's ID. */
  get targets(): ReadonlyMap<string, ReadonlySet<string>> {
    return this.#targets;
  }

  /** Whether a workload action is in progress. */
  get busy(): boolean {
    return this.#work.size > 0;
  }

  /** Whether no workload action is in progress, and no peer is still due to arrive. */
  get isDone(): boolean {
    return !this.busy && this.#arrivals.size === 0;
  }

  /**
   * Time at which the last action finished, in milliseconds since the start of the run. `Infinity`
   * while an action is in progress.
   */
  get calmSince(): number {
    return this.busy ? Infinity : this.#lastDone;
  }

  /** Calls `listener` each time that an action is over on one peer, until the result is disposed. */
  onActionDone(listener: () => void): Disposable {
    this.#listeners.add(listener);
    return { [Symbol.dispose]: () => void this.#listeners.delete(listener) };
  }

  /** Stops retrying downloads that fail after `time`. */
  endAt(time: number): void {
    this.#retryDeadline = time;
  }

  /** Cancels the arrivals that are still due, and returns their number. */
  cancelArrivals(): number {
    const { size } = this.#arrivals;
    for (const timer of this.#arrivals) timer[Symbol.dispose]();
    this.#arrivals.clear();
    return size;
  }

  /** Ends all retries, arrivals and departures. */
  close(): void {
    this.#isClosed = true;
    this.endAt(0);
    this.cancelArrivals();
  }

  /** Resolves when no workload action is in progress. */
  async settled(): Promise<void> {
    while (this.#work.size > 0) await Promise.all(this.#work);
  }

  /** Starts the action `work` for the `count`th time. */
  fire(work: PlannedWork, count: number, event?: SystemEvent): void {
    const { seed, recorder, now, at } = this.#options;
    const random = randomForFiring(seed, work.id, count);
    const peers = this.#choosePeers(work, event, random);
    this.#targets.set(work.id, new Set([...this.#targets.get(work.id) ?? [], ...peers]));
    const onIdle = this.#watchForIdleness(work, peers);
    const start = (peer: string): void => {
      if (this.#departures.has(peer)) return this.#reportActionDone();
      this.#track(
        work,
        peer,
        this.#perform(peer, work, random.stream(peer), random.stream("size"), onIdle),
      );
    };
    const { arrivals }: WorkDetails = work.with ?? {};
    if (arrivals === undefined) return peers.forEach(start);
    for (const [peer, delay] of planArrivals(peers, arrivals, random.stream("arrivals"))) {
      const timer = at(now() + delay, () => {
        this.#arrivals.delete(timer);
        recorder.record(now(), "lab.arrival", { id: work.id, peer });
        start(peer);
      });
      this.#arrivals.add(timer);
    }
  }

  /**
   * Returns a function to call for each of `peers` that has nothing to do. Some idle peers are
   * normal, such as the owner of a file among all peers, unless the action states a `count`.
   */
  #watchForIdleness(work: PlannedWork, peers: readonly string[]): (peer: string) => void {
    const { onNote } = this.#options;
    const { count: wanted = 1 }: WorkDetails = work.with ?? {};
    let able = peers.filter((peer) => !this.#departures.has(peer)).length;
    if (able < wanted) onNote(work, describeTooFewPeers(able, wanted));
    return (peer) => {
      if (--able < wanted) onNote(work, describeIdleWork(work, peer));
    };
  }

  #choosePeers(work: PlannedWork, event: SystemEvent | undefined, random: Random): string[] {
    const { stage, files } = this.#options;
    const { file = "", count, arrivals }: WorkDetails = work.with ?? {};
    const targetContext = { peers: stage.cluster.view(), event };
    const who = work.who ?? defaultTargetOf({ ...work.with });
    const targets = resolveTargets(who, targetContext, random.stream("who"));
    if (count === undefined && arrivals === undefined) return targets;
    // A peer that has nothing to do must not use up a place or an interval.
    const owners = work.work === "download" ? files.get(file)?.holders ?? [] : [];
    const able = targets.filter((peer) => !owners.includes(peer) && !this.#departures.has(peer));
    return count === undefined ? able : shuffled(able, random.stream("count")).slice(0, count);
  }

  /** Counts the workload as busy until `action` settles, and records its failure. */
  #track(work: PlannedWork, peer: string, action: Promise<void>): void {
    const done: Promise<unknown> = action
      .catch((error) => this.#failed(work, peer, error))
      .then(() => {
        this.#work.delete(done);
        this.#lastDone = this.#options.now();
        this.#reportActionDone();
      });
    this.#work.add(done);
  }

  #reportActionDone(): void {
    for (const listener of this.#listeners) listener();
  }

  #failed({ id, work }: PlannedWork, peer: string, error: unknown): void {
    const { recorder, now } = this.#options;
    recorder.record(now(), "lab.work_failed", { id, work, peer, why: toError(error).message });
  }

  /**
   * Performs one workload action on `peer`.
   *
   * @param random this peer's own random stream
   * @param sharedRandom a random stream that yields the same values for every peer
   * @param onIdle called if the peer has nothing to do
   */
  async #perform(
    peer: string,
    planned: PlannedWork,
    random: Random,
    sharedRandom: Random,
    onIdle: (peer: string) => void,
  ): Promise<void> {
    const details: WorkDetails = planned.with ?? {};
    const { stage, files, seed, downloads } = this.#options;
    const handle = stage.cluster.peer(peer);
    const givenName = details.file;
    switch (planned.work) {
      case "download": {
        const names = givenName !== undefined
          ? [givenName]
          : shuffled(this.#downloadCandidates(peer), random).slice(
            0,
            Number(details.files ?? 1),
          );
        const outcomes = await Promise.all(
          names.map((name) => this.#download(planned, peer, name)),
        );
        if (outcomes.every(({ seen }) => seen.already)) onIdle(peer);
        // A peer that already had the files, such as their owner, stays.
        if (details.leave !== undefined && outcomes.some(({ hasArrived }) => hasArrived)) {
          this.#planDeparture(peer, planned, sampleSpan(details.leave, random.stream("leave")));
        }
        return await this.#leaveIfDue(peer);
      }
      case "limit":
        return await this.#limit(planned.id, peer, sampleLimits(details, random));
      case "search":
        this.#requests.push({ action: planned, request: { peer } });
        return void await handle.search(givenName ?? "*");
      case "refresh":
        return void await handle.refresh();
      case "addFile": {
        const name = checkSafeName(givenName ?? `${peer}-new-${random.hex(6)}.bin`);
        // If the scenario names the file, every peer must create it with the same size. In that
        // case, draw the size from the random stream that yields the same values for every peer.
        const sizeRandom = givenName === undefined ? random : sharedRandom;
        const size = Math.round(
          sampleSpan(details.size ?? DEFAULT_FILE_BYTES, sizeRandom),
        );
        const content = new GeneratedFile(seed, name, size);
        const others = files.get(name)?.holders.filter((holder) => holder !== peer) ?? [];
        files.set(name, { name, content, holders: [...others, peer] });
        await stage.put(peer, name, content);
        return void await handle.refresh();
      }
      case "removeFile": {
        const own = [...files.values()].filter(({ holders }) => holders.includes(peer));
        const name = givenName ?? shuffled(own, random)[0]?.name;
        if (name === undefined) return onIdle(peer);
        checkSafeName(name);
        const known = files.get(name);
        if (!known?.holders.includes(peer) && !downloads.hasDownloaded(peer, name)) onIdle(peer);
        if (known !== undefined) {
          files.set(name, { ...known, holders: known.holders.filter((holder) => holder !== peer) });
        }
        await stage.remove(peer, name);
        return void await handle.refresh();
      }
    }
  }

  #planDeparture(peer: string, work: PlannedWork, delay: number): void {
    const { now, at } = this.#options;
    const time = now() + delay;
    this.#leaveAt.set(peer, time);
    if (delay > 0) at(time, () => this.#track(work, peer, this.#leaveIfDue(peer, time)));
  }

  /** A peer that is still downloading another file leaves after that download. */
  async #leaveIfDue(peer: string, time: number = this.#options.now()): Promise<void> {
    const { stage, downloads, now } = this.#options;
    const isDue = (this.#leaveAt.get(peer) ?? Infinity) <= time;
    if (!isDue || this.#isClosed || downloads.isDownloading(peer)) return;
    this.#leaveAt.delete(peer);
    this.#departures.set(peer, now());
    await stage.cluster.stop(peer);
  }

  /** Retries while the peer is down or paused, so that the limits apply when it is back. */
  async #limit(id: string, peer: string, changes: TransferLimits): Promise<void> {
    const { stage, recorder, now } = this.#options;
    // A retry must not undo a later change, so every attempt sends the newest limits.
    this.#limits.set(peer, { ...this.#limits.get(peer), ...checkLimits(changes) });
    for (;;) {
      try {
        const limits = this.#limits.get(peer)!;
        await stage.cluster.peer(peer).limit(limits);
        return void recorder.record(now(), "lab.limit", { id, peer, limits: writeLimits(limits) });
      } catch (error) {
        if (now() >= this.#retryDeadline || this.#departures.has(peer)) throw error;
        await this.#pause();
      }
    }
  }

  /** Returns the files that only other peers share and that `peer` has not requested yet. */
  #downloadCandidates(peer: string): string[] {
    const asked = this.#requested.get(peer) ?? new Set();
    return [...this.#options.files.values()]
      .filter(({ name, holders }) =>
        holders.length > 0 && !holders.includes(peer) && !asked.has(name)
      )
      .map(({ name }) => name);
  }

  #download(action: PlannedWork, peer: string, name: string): Promise<DownloadOutcome> {
    this.#requested.set(peer, (this.#requested.get(peer) ?? new Set<string>()).add(name));
    return this.#options.downloads.record("workload", peer, name, (seen) => {
      this.#requests.push({ action, request: seen });
      return this.#fetch(seen);
    });
  }

  /** Retries until the retry deadline, or until no peer shares the file. */
  async #fetch(seen: Writable<SeenDownload>): Promise<DownloadOutcome> {
    const { stage, files, downloads, now } = this.#options;
    const { peer, name } = seen;
    const writes = stage.findWrites(name);
    if (writes !== undefined) {
      // The time that the lab takes to generate the file is not a part of the download.
      await writes;
      seen.asked = now();
    }
    do {
      seen.attempts++;
      try {
        const { path, size, resumed, already } = await stage.cluster.peer(peer).download(name);
        const done = now();
        const content = files.get(name)?.content;
        const check = content && await stage.prepareCheck(peer, path, content);
        downloads.addCheck(seen, check ?? (() => false));
        delete seen.failed;
        Object.assign(seen, { done, bytes: size, path });
        if (resumed !== undefined) seen.resumed = resumed;
        // A retry finds the file if the earlier attempt failed just after it had completed.
        // An owner also needs a retry, if it asks before it has scanned its new file.
        const hadFile = already && (seen.attempts === 1 || files.get(name)?.holders.includes(peer));
        if (hadFile) seen.already = true;
        return { seen, hasArrived: !hadFile };
      } catch (error) {
        seen.failed = toError(error).message;
        if (files.get(name)?.holders.length === 0) {
          seen.removed = true;
          break;
        }
        await this.#pause();
      }
    } while (this.#options.now() < this.#retryDeadline);
    return { seen, hasArrived: false };
  }

  #pause(): Promise<void> {
    const { now, at } = this.#options;
    return new Promise((resolve) => void at(now() + RETRY_DELAY_MS, resolve));
  }
}

/** Replaces `Infinity`, which JSON cannot hold. */
function writeLimits(limits: TransferLimits): Record<string, number | typeof UNLIMITED> {
  return Object.fromEntries(
    Object.entries(limits).map(([key, limit]) => [key, limit === Infinity ? UNLIMITED : limit]),
  );
}

/** Returns the limits that a `limit` action sets, with a random rate from each range. */
function sampleLimits(
  { up, down, uploads, downloads }: WorkDetails,
  random: Random,
): TransferLimits {
  const sample = (limit: Span | typeof UNLIMITED | undefined, key: string): number | undefined => {
    if (limit === UNLIMITED) return Infinity;
    return typeof limit === "object" ? sampleSpan(limit, random.stream(key)) : limit;
  };
  return omitUndefined({
    upBytesPerSecond: sample(up, "up"),
    downBytesPerSecond: sample(down, "down"),
    uploads: sample(uploads, "uploads"),
    downloads,
  });
}
