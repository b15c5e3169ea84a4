// A simulated disk whose operations take virtual time and can fail.

import { type Disk, DiskError } from "../../actors/mod.ts";
import type { DiskAccess } from "../../actors/cell/intercept.ts";
import { withStackLimit } from "../../actors/util/stack_limit.ts";
import { warnOnce } from "../../actors/validate.ts";
import {
  type DiskRule,
  faultyDisk,
  hasNoDiskFaults,
  SOUND,
} from "../../actors/runtime/core/faults/fault_rules.ts";
import type { CommonFolders } from "./common_folders.ts";
import { CrashReport } from "./crash_report.ts";
import { type CrashOptions, type DiskFormat, DiskModel } from "./disk_model.ts";
import { Draws } from "../draws.ts";
import { checkedFormat, diskFailure, type DiskRules, mergeDiskRules } from "./disk_rules.ts";
import { type DiskUser, DiskView } from "./disk_view.ts";
import { attempt } from "../../actors/util/attempt.ts";

/** The `purpose` labels for `Draws.at`, which give an operation independent random decisions. */
const LATENCY = 0;
const FAILURE = 1;
/** The `purpose` label for how many unfinished operations still complete in a crash. */
const UNFINISHED = 2;

/** A disk operation that has started but not completed. */
interface PendingOperation {
  readonly user: DiskUser;
  readonly access: DiskAccess;
  readonly operation: string;
  readonly path: string;
  /** Performs the operation on the first call. Later calls return or throw the same result. */
  readonly work: () => unknown;
}

/**
 * A simulated disk that outlives its actors. Each operation has a random latency, can fail
 * according to the disk's rules, and takes effect when it completes. A crash keeps all synced data
 * and a random part of the unsynced data.
 */
export class SimulatedDisk {
  /** Whether test code has run an operation through {@linkcode direct}. */
  isUsedDirectly = false;
  /** The files that are private to this disk. */
  readonly model: DiskModel;
  readonly #common: CommonFolders | undefined;
  /** Whether a shared folder has been accessed through this disk. */
  #usesSharedFolders = false;
  readonly #key: string;
  readonly #draws: Draws;
  #rules: DiskRules;
  #operations = 0;
  #crashes = 0;
  /** The completion time of the latest operation. Later operations never complete earlier. */
  #lastCompletionAt = 0;
  #unfinished: PendingOperation[] = [];
  #fault: DiskRule | undefined;
  #waiting: (() => void)[] = [];
  #hadFault = false;
  #bypassWarning: string | undefined;

  /**
   * @param key seeds this disk's random numbers. It combines the simulation's seed and the disk's
   * name (see {@linkcode Draws}).
   * @param wall returns the wall clock time in milliseconds since 1970
   * @param common the folders that are shared with other disks
   */
  constructor(
    key: string,
    rules: DiskRules & DiskFormat,
    wall: () => number,
    common?: CommonFolders,
  ) {
    this.#key = key;
    this.#draws = new Draws(key);
    this.#rules = mergeDiskRules(rules, {});
    this.model = new DiskModel(wall, checkedFormat(rules));
    this.#common = common;
  }

  /**
   * Returns the file system that holds `path`: the shared folders or this disk's private files.
   *
   * @param thread the name of the thread that is about to access `path`. Test code has none.
   */
  at(path: string, thread?: string): DiskModel {
    if (!this.#common?.holds(path)) return this.model;
    this.#usesSharedFolders = true;
    this.#common.model.access(path, thread);
    return this.#common.model;
  }

  /** This disk's private file system, plus the shared file system if this disk has used it. */
  get models(): readonly DiskModel[] {
    return this.#common !== undefined && this.#usesSharedFolders
      ? [this.model, this.#common.model]
      : [this.model];
  }

  /** The total size of all files, in bytes. */
  get #used(): number {
    return this.models.reduce((sum, { used }) => sum + used, 0);
  }

  /**
   * Records that the actor that uses this simulated disk also writes to the real file system, where
   * simulated faults have no effect. Prints `warning` if this disk has had a fault, or later when
   * it gets one.
   */
  bypassed(warning: string): void {
    this.#bypassWarning ??= warning;
    const { failing, full, readOnly } = this.#rules;
    if (this.#hadFault || failing > 0 || full || readOnly) warnOnce(this.#bypassWarning);
  }

  /** Also prints the warning of {@linkcode bypassed}, if there is one. */
  #noteFault(): void {
    this.#hadFault = true;
    if (this.#bypassWarning !== undefined) warnOnce(this.#bypassWarning);
  }

  /** @throws InvalidOptionError naming the invalid rule */
  change(rules: Partial<DiskRules>): void {
    this.#rules = mergeDiskRules(this.#rules, rules);
    this.#noteFault();
  }

  /** Ends all faults, and restores the failure rules of `initial`. */
  endFaults({ slow, failing, full, readOnly }: DiskRules): void {
    this.#rules = { ...this.#rules, slow, failing, full, readOnly };
    this.disturb(SOUND);
  }

  /** Sets the disk's injected faults, which apply in addition to its rules. */
  disturb(rule: DiskRule): void {
    this.#fault = hasNoDiskFaults(rule) ? undefined : rule;
    if (this.#fault !== undefined) this.#noteFault();
    for (const proceed of this.#waiting.splice(0)) proceed();
  }

  /**
   * A power failure: some pending operations complete, and some unsynced data is lost.
   *
   * @param thread the name of the thread that fails. Default: all threads that share a folder.
   */
  crash(options: CrashOptions = {}, thread?: string): CrashReport {
    this.#noteFault();
    const own = options.draw === undefined ? "" : `/${options.draw}`;
    const draws = new Draws(`${this.#key}/crash ${this.#crashes++}${own}`);
    const unfinished = this.#unfinished;
    this.#unfinished = [];
    this.#lastCompletionAt = 0;
    const done = Math.floor(draws.at(0, UNFINISHED) * (unfinished.length + 1));
    for (const { work } of unfinished.slice(0, done)) {
      // A failed operation has not changed the disk, and the crash proceeds.
      attempt(work);
    }
    const report = new CrashReport(unfinished);
    for (const { access, operation, path } of unfinished.slice(done)) {
      if (access !== "looks") report.addOperation(operation, path);
    }
    for (const model of this.models) model.crash(draws, options, thread, report);
    return report;
  }

  /** Returns one thread's view of the disk. If the thread exits, its operations never settle. */
  for(user: DiskUser): Disk {
    return new DiskView(this, user);
  }

  /** Returns a `Disk` for `user` that also suffers the faults set with {@linkcode disturb}. */
  faultyViewFor(user: DiskUser): Disk {
    const later = (ms: number, resolve: () => void): void =>
      user.later(user.now() + ms, "disk waits", resolve);
    return faultyDisk(this.for(user), {
      rule: () => this.#fault,
      wait: (ms) => new Promise((resolve) => later(ms, resolve)),
      changed: () => new Promise((resolve) => void this.#waiting.push(() => later(0, resolve))),
    });
  }

  /** Returns a `Disk` without latency or faults, for test code. */
  direct(now: () => number): Disk {
    const quiet: DiskRules = { ...this.#rules, failing: 0, full: false, readOnly: false };
    return this.for({ now, later: () => {}, rules: quiet });
  }

  /** Runs `work` after the operation's latency, unless the rules make the operation fail. */
  begin<T>(
    user: DiskUser,
    access: DiskAccess,
    operation: string,
    path: string,
    work: () => T,
  ): Promise<T> {
    if (user.rules !== undefined) {
      this.isUsedDirectly = true;
      // The latency and failure of an actor's operation depend on the operation count, so counting
      // the operations of test code would change the actors' behavior.
      const code = diskFailure(user.rules, access, path, 1);
      return code === undefined
        ? runNow(work)
        : Promise.reject(new DiskError(code, operation, path));
    }
    const n = this.#operations++;
    const { latency, slow } = this.#rules;
    const now = user.now();
    const end = Math.max(now + latency(this.#draws.at(n, LATENCY)) * slow, this.#lastCompletionAt);
    this.#lastCompletionAt = end;
    return new Promise((resolve, reject) => {
      const unfinished: PendingOperation = { user, access, operation, path, work: once(work) };
      // A later crash must not complete the operations of a thread that has exited. The promise
      // callbacks of such a thread can still begin one, such as a rename of a file that is lost.
      this.#unfinished = [...this.#unfinished, unfinished]
        .filter((operation) => !operation.user.hasExited?.());
      user.later(end, `disk ${operation}`, () => {
        this.#unfinished = this.#unfinished.filter((each) => each !== unfinished);
        const code = diskFailure(this.#rules, access, path, this.#draws.at(n, FAILURE));
        try {
          if (code !== undefined) throw new DiskError(code, operation, path);
          // Missing files are common, and the stack would show only the simulation's event loop.
          resolve(withStackLimit(0, unfinished.work) as T);
        } catch (error) {
          if (error instanceof DiskError) user.failed?.(error);
          reject(error);
        }
        if (code !== undefined) return;
        if (access !== "looks") this.at(path).notifyWatchers(path);
      });
    });
  }

  /**
   * Despite the name, no space is set aside.
   *
   * @throws DiskError if the disk's capacity would be exceeded
   */
  reserve(extraBytes: number, operation: string, path: string): void {
    if (extraBytes <= 0 || this.#used + extraBytes <= this.#rules.capacity) return;
    throw new DiskError("ENOSPC", operation, path);
  }

  get free(): number {
    const { full, capacity } = this.#rules;
    return full ? 0 : Math.max(0, capacity - this.#used);
  }
}

/** Calls `fn` synchronously, and turns an error into a rejection. */
async function runNow<T>(fn: () => T): Promise<T> {
  return await fn();
}

/** Later calls return or throw the result of the first call. */
function once<T>(fn: () => T): () => T {
  let outcome: (() => T) | undefined;
  return () => {
    if (outcome !== undefined) return outcome();
    try {
      const value = fn();
      outcome = () => value;
    } catch (error) {
      outcome = () => {
        throw error;
      };
    }
    return outcome();
  };
}
