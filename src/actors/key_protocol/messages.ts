// The messages that `ref.send` stores for durable keys.

/** The size limit of a value, an entry, a message and an outcome. */
export const MAX_VALUE_MIB = 4;

/** The call that a sent message makes. */
export interface MessageBody {
  readonly method: string;
  readonly args: readonly unknown[];
  readonly meta?: Readonly<Record<string, string>> | undefined;
  readonly idempotencyKey?: string | undefined;
  /** Set for a failed job. While the message is delayed, it is marked as failed instead of run. */
  readonly failure?: { readonly attempts: number; readonly error: string } | undefined;
}

/** A message to `key` of the `keyed()` child `name`. */
export interface SentMessage {
  readonly name: string;
  readonly key: string;
  /** A {@linkcode MessageBody} as JSON of at most 4 MiB. */
  readonly body: string;
  /** The queued messages of a key run in order. Each delayed message runs on its own. */
  readonly status: "queued" | "delayed";
  /** The time of sending plus the delay, as an integer of milliseconds since the Unix epoch. */
  readonly due: number;
}
