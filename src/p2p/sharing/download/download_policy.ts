// The choices of a download that a user's policy can replace.

export interface OfferedChunk {
  readonly index: number;
  readonly copies: number;
}

export interface DownloadPolicy {
  /** Returns the index of one of `chunks`, in place of the rarest chunk. */
  readonly chooseChunk: ((holder: string, chunks: readonly OfferedChunk[]) => number) | undefined;
  /** Whether to keep a second request at a slow holder, so that its policy can always choose it. */
  readonly staysInQueues: boolean;
  /** A sentence for the error of a request that never leaves a holder's upload queue. */
  readonly queueAdvice: string | undefined;
  /** Called whenever a request outlasts a timeout in the upload queue of `holder`. */
  onOverdueInQueue(holder: string): void;
  /** Called for each verified chunk. */
  onReceived(holder: string, bytes: number): void;
}
