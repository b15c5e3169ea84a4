// Tracks and describes the differences between a synced folder and its source.

import { backoffDelay } from "../../../actors/backoff.ts";
import { pluralize } from "../../../actors/util/text.ts";
import type { Found } from "../protocol.ts";
import type { Difference, DifferenceReason, FailedFile } from "../reports.ts";
import { describeUnavailable } from "../download/resolve_version.ts";
import type { LocalCopy } from "../download/local_copy.ts";
import { type KeepAction, WITHDRAWN } from "./plan.ts";

/** The delays before a failed download or deletion in a synced folder is retried. */
const RETRY_DELAYS = { firstMs: 2_000, maxMs: 30_000 };

/** The maximum number of out-of-sync files that a folder's status lists individually. */
const MAX_LISTED = 100;

/**
 * The phrase that follows the count for each reason in a folder's status, as in "3 files edited
 * locally". The status lists the reasons in this order.
 */
const PHRASES: Readonly<Record<DifferenceReason, string>> = {
  downloading: "to download",
  waiting: "being scanned by the owner",
  failed: "failed to sync",
  unavailable: "unavailable",
  edited: "edited locally",
  missing: "deleted locally",
  unverified: "unreadable or being checked",
  numbered: "saved under a numbered name",
  leftover: "deleted by the owner but not empty",
  "no-owner": "without an available owner",
};

/** A failed sync action and its retry state. */
export interface SyncFailure {
  readonly why: string;
  /** The version that could not be saved. Undefined for a deletion. */
  readonly version: Found | undefined;
  readonly attempts: number;
  /**
   * The earliest time at which the failed action may be retried. `undefined` while no peer has the
   * file, in which case the action is retried as soon as a peer has it again.
   */
  readonly retryAt: number | undefined;
}

/** @param jitter a random number from 0 (inclusive) to 1 (exclusive) */
export function nextFailure(
  previous: SyncFailure | undefined,
  why: string,
  version: Found | undefined,
  now: number,
  jitter: number,
): SyncFailure {
  const attempts = (previous?.attempts ?? 0) + 1;
  const delay = backoffDelay(RETRY_DELAYS, attempts - 1, () => jitter);
  return { why, version, attempts, retryAt: now + delay };
}

/**
 * Returns whether trying to download `version` would probably fail again like the earlier
 * `failure`. That is the case if the content is the same and no additional peer has the file.
 */
export function wouldRepeatFailure(
  { version: failed }: SyncFailure,
  version: Found | undefined,
): boolean {
  return failed?.fileId === version?.fileId &&
    (version?.holders.every((holder) => failed!.holders.includes(holder)) ?? true);
}

/**
 * The files and folders that still differ from their source after the latest sync round, with the
 * reasons.
 */
export class Differences {
  readonly kept: Map<string, KeepAction[]> = new Map();
  readonly failures: Map<string, SyncFailure> = new Map();

  add(action: KeepAction): void {
    const others = this.kept.get(action.name) ?? [];
    if (others.every(({ reason }) => reason !== action.reason)) {
      this.kept.set(action.name, [...others, action]);
    }
  }

  find(name: string, reason: DifferenceReason): KeepAction | undefined {
    return this.kept.get(name)?.find((action) => action.reason === reason);
  }

  withReason(...reasons: DifferenceReason[]): KeepAction[] {
    return [...this.kept.values()].flat().filter(({ reason }) =>
      reason !== "current" && reasons.includes(reason)
    );
  }

  /**
   * Returns a test for whether a copy may have the content of a file that has yet to arrive. A file
   * that its owner is hashing has no ID, but a rename preserves its modification time.
   */
  createAwaitedTest(): (copy: LocalCopy) => boolean {
    const retried = [...this.failures.values()].filter(({ retryAt }) => retryAt !== undefined);
    const fileIds = new Set(retried.map(({ version }) => version?.fileId));
    const times = new Set(
      this.withReason("waiting").map(({ version }) => Math.round(version?.mtime ?? NaN)),
    );
    return ({ kind, source, mtime }) =>
      kind === undefined && (fileIds.has(source.fileId) || times.has(Math.round(mtime)));
  }

  /** Returns the files that were not downloaded, including those that are still being scanned. */
  failedFiles(): FailedFile[] {
    const failed = [...this.failures].filter(([, { version }]) => version?.kind !== "folder");
    // Report a failed folder only if it contains no failed file. Otherwise, the file's error
    // already explains the problem.
    const folders = [...this.failures].filter(([folder, { version }]) =>
      version?.kind === "folder" && !failed.some(([name]) => name.startsWith(`${folder}/`))
    );
    return [
      ...this.withReason("unavailable", "waiting").map(({ name, version, why }) => ({
        name: version!.shown ?? name,
        fileId: version!.kind === "link" ? version!.fileId : undefined,
        why: why ?? describeUnavailable({ is: "looking", found: version! }),
      })),
      ...[...folders, ...failed].map(([name, { version, why }]) => ({
        name,
        fileId: version?.fileId,
        why,
      })),
    ];
  }

  /**
   * Summarizes the differences for the folder's status. Returns one phrase per reason, such as "3
   * files edited locally", and a list of up to `MAX_LISTED` individual files.
   *
   * @param downloading the names that are being downloaded or are queued
   * @param omitted a reason to leave out, because the caller reports it separately
   */
  summarize(
    downloading: Iterable<string>,
    omitted?: DifferenceReason,
  ): { phrases: string[]; listed: Difference[] } {
    const counts = new Map<DifferenceReason, Record<Noun, number>>();
    const listed: Difference[] = [];
    const add = (
      name: string,
      reason: DifferenceReason,
      why?: string,
      noun: Noun = "file",
    ): void => {
      if (reason === omitted) return;
      if (!counts.has(reason)) counts.set(reason, { file: 0, folder: 0 });
      counts.get(reason)![noun]++;
      if (listed.length < MAX_LISTED) {
        listed.push({ name, reason, ...(why !== undefined && { why }) });
      }
    };
    for (const [name, { why, version }] of this.failures) {
      add(name, "failed", why, nounFor(version));
    }
    for (const actions of this.kept.values()) {
      for (const { name, reason, why, version } of actions) {
        if (reason === "current") continue;
        const noun = reason === "leftover" ? "folder" : nounFor(version);
        add(version?.shown ?? name, reason, why, noun);
      }
    }
    for (const name of downloading) add(name, "downloading");
    const phrases = (Object.keys(PHRASES) as DifferenceReason[]).flatMap((reason) => {
      const amounts = Object.entries(counts.get(reason) ?? {})
        .flatMap(([noun, count]) => count === 0 ? [] : pluralize(count, noun));
      return amounts.length === 0 ? [] : `${amounts.join(" and ")} ${PHRASES[reason]}`;
    });
    // This is not a warning, because one of several owners may just be switched off.
    if (
      counts.has("no-owner") && this.withReason("no-owner").some(({ why }) => why === WITHDRAWN)
    ) {
      phrases.push(`${phrases.pop()} (if the folder has moved, repeat get with --take-over)`);
    }
    return { phrases, listed };
  }
}

type Noun = "file" | "folder";

/** A symlink counts as a file. */
function nounFor(version: Found | undefined): Noun {
  return version?.kind === "folder" ? "folder" : "file";
}
