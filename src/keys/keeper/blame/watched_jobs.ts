// The recorded attempts of one time slice. The key asks before it runs a job that was interrupted.

import { NoProcError, StoreError } from "../../../actors/errors.ts";
import type {
  Admission,
  InterruptedJob,
  JobRelease,
} from "../../../actors/key_protocol/storage.ts";
import { jobsIn } from "../../jobs/stored_jobs.ts";
import type { Commit } from "../../storage/records.ts";
import { FIRST_RETRY_MS } from "../../retries.ts";
import { classifyFailure, describeCrash, findCrash } from "../failures.ts";
import type { StateKeeper } from "../keeper.ts";
import type { RecordedAttempt } from "./recorded_attempt.ts";

interface Watched {
  readonly job: InterruptedJob;
  readonly attempt: RecordedAttempt;
}

/** The jobs that are to blame if the database has rejected a commit. */
interface FailedSave {
  /** The positions of the jobs whose outcomes the commit contained. */
  readonly removed: readonly string[];
  /** The idempotency keys of the jobs that made the commit's changes, if no other code made any. */
  readonly authors: readonly string[];
}

const NO_SUSPECTS: FailedSave = { removed: [], authors: [] };

export class WatchedJobs {
  readonly #keeper: StateKeeper;
  readonly #key: string;
  readonly #watched = new Map<string, Watched>();
  #failedSave = NO_SUSPECTS;

  constructor(keeper: StateKeeper, key: string) {
    this.#keeper = keeper;
    this.#key = key;
  }

  /** Resolves when the job is admitted. */
  async admit(job: InterruptedJob): Promise<Admission> {
    const { idempotencyKey: id, name, canFail } = job;
    const label = `the job ${JSON.stringify(name)}`;
    const attempt = this.#keeper.suspicions.begin({ key: this.#key, ids: [id], label, canFail });
    this.#watched.set(id, { job, attempt });
    if (this.#keeper.settings.maxActive < Infinity) this.#yieldIfContended(attempt);
    const verdict = await attempt.verdict;
    return verdict && { verdict, error: attempt.history?.error };
  }

  /** A suspect that only waits must not keep other keys from running their jobs. */
  #yieldIfContended(attempt: RecordedAttempt): void {
    if (!attempt.isWaiting) return;
    this.#keeper.timing.after(FIRST_RETRY_MS, () => {
      if (attempt.isWaiting && this.#keeper.jobLimits.isContended) attempt.drop();
      else this.#yieldIfContended(attempt);
    });
  }

  release({ idempotencyKey: id, hasEnded }: JobRelease): void {
    const attempt = this.#watched.get(id)?.attempt;
    this.#watched.delete(id);
    void (hasEnded ? attempt?.acquit() : attempt?.withdraw());
  }

  noteFailedSave({ jobs }: Commit, authors: readonly string[] = []): void {
    const removed = (jobs?.entries ?? [])
      .filter(([collection, , value]) => value === null && collection.startsWith(jobsIn("")))
      .map(([, position]) => position);
    this.#failedSave = { removed, authors };
  }

  /**
   * Ends the attempts that the key has not released. Returns whether a crash has interrupted a job.
   *
   * @param error the error with which the time slice has failed
   */
  end(error: unknown): boolean {
    const isKilled = findCrash(error) !== undefined;
    // A failed save can end the time slice before it crashes the actor.
    const isRejected = (error instanceof NoProcError || error instanceof StoreError) &&
      classifyFailure(error, this.#keeper.table) === "rejected";
    const { removed, authors } = isRejected ? this.#failedSave : NO_SUSPECTS;
    for (const { job, attempt } of this.#watched.values()) {
      const isBlamed = isKilled || removed.includes(job.position) ||
        authors.includes(job.idempotencyKey);
      if (isBlamed) attempt.interrupt(describeCrash(error));
      else void attempt.withdraw();
    }
    return isKilled || removed.length + authors.length > 0;
  }
}
