// What `storedKeys()` and the observer show of a key's stored data.

/** What is stored for one key. Times are in milliseconds since the Unix epoch. */
export interface StoredKey<T = unknown> {
  /** Undefined if the key has no value. Stored text that is not JSON is returned as a string. */
  readonly value: T | undefined;
  /** The size of the value as JSON. */
  readonly bytes: number;
  /** The time of the key's alarm, or null if none is set. */
  readonly alarm: number | null;
  /** The name and the number of entries of each collection. */
  readonly collections: readonly { readonly name: string; readonly entries: number }[];
  /** The jobs of each name. A job that is kept as failed is among the failed `messages`. */
  readonly jobs: readonly StoredJobs[];
  /** The number of incoming messages with each status. */
  readonly messageCounts: Readonly<Record<"queued" | "delayed" | "failed", number>>;
  /** The first 20 incoming messages of each status, or fewer if they are large. */
  readonly messages: readonly {
    readonly id: number;
    readonly status: "queued" | "delayed" | "failed";
    readonly method: string;
    readonly args: readonly unknown[];
    readonly due: number;
    readonly attempts: number;
    readonly error: string | null;
  }[];
}

/** One job of a key. */
export interface StoredJob {
  /** The ID that the job was started with, if any. */
  readonly id: string | number | undefined;
  /** The idempotency key that every attempt of the job receives. */
  readonly idempotencyKey: string;
  /** The time of the next attempt, in milliseconds since the Unix epoch. */
  readonly due: number;
  /** The number of failed attempts. */
  readonly attempts: number;
  /** The latest error, or null if no attempt has failed. */
  readonly error: string | null;
}

/** The jobs of one name in a key. */
export interface StoredJobs {
  /** The name of the jobs. */
  readonly name: string;
  /** The name of the jobs' queue, if they have one. */
  readonly queue?: string | undefined;
  /** The number of jobs that are not among `begun`. */
  readonly waiting: number;
  /** The time at which the first waiting job is due. It is null for the jobs of a queue. */
  readonly due: number | null;
  /** The jobs that have begun. A queue's job is listed only while it has a slot. */
  readonly begun: readonly StoredJob[];
  /** The first 20 jobs, whether they have begun or not. An input above 16 KiB is omitted. */
  readonly first: readonly (StoredJob & { readonly input?: unknown })[];
}
