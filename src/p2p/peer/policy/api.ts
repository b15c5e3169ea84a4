// The public types of a policy module, which changes the choices of the built-in peer.

/**
 * The default export of a policy module. A peer calls it whenever the peer starts. The cluster also
 * calls it for each peer beforehand, to check the hooks. Keep all state inside the function, because
 * simulated peers share the module.
 *
 * @example
 * ```ts
 * const sequential: Policy = () => ({ chooseChunk: ({ chunks }) => chunks[0]! });
 * ```
 */
export type Policy<Params = Readonly<Record<string, unknown>>> = (
  context: PolicyContext<Params>,
) => PolicyHooks;

/** The argument of a {@linkcode Policy}. */
export interface PolicyContext<Params = Readonly<Record<string, unknown>>> {
  /** The peer's ID, such as `peer-3`. */
  readonly id: string;
  /** The peer's own copy of the `params` of the cluster or scenario. Default: `{}`. */
  readonly params: Params;
  /** Returns a seeded random number from 0 (inclusive) to 1 (exclusive). */
  readonly random: () => number;
  /** Returns the milliseconds since the peer started, on the peer's clock. */
  readonly now: () => number;
}

/**
 * The synchronous hooks of one peer. An omitted hook keeps the built-in rule. If a hook throws or
 * returns an invalid value, its peer emits `policy.failed` and crashes.
 */
export interface PolicyHooks {
  /** Returns the element of `chunks` to request next. */
  readonly chooseChunk?:
    | ((choice: {
      /** The ID of the peer that will receive the request. */
      readonly holder: string;
      /** The holder's chunks that are missing and not requested, by ascending index. Never empty. */
      readonly chunks: PolicyChunk[];
    }) => PolicyChunk)
    | undefined;
  /**
   * Returns the element of `waiting` that receives the next chunk. After `undefined`, the requests
   * stay queued, and the hook is called again within 100 ms.
   */
  readonly chooseUpload?:
    | ((choice: {
      /** The peers that wait for a chunk, in the order of fair turns. Never empty. */
      readonly waiting: PolicyPeer[];
      /** All peers that have waited for a chunk or delivered one since this peer started. */
      readonly peers: PolicyPeer[];
      /** Whether this peer has an unfinished download. */
      readonly isDownloading: boolean;
    }) => PolicyPeer | undefined)
    | undefined;
  /** Returns whether `candidate` may get this peer's vote. */
  readonly supports?:
    | ((choice: {
      /** The candidate's ID, which may be this peer's own ID. */
      readonly candidate: string;
      /** The IDs of the running voters, including any that are paused or partitioned. */
      readonly running: string[];
      /** The milliseconds since this peer started, or last sent or received a heartbeat. */
      readonly silentMs: number;
    }) => boolean)
    | undefined;
}

/** A chunk of a file, or a bundle of a folder's small files, that a download may request. */
export interface PolicyChunk {
  /** The position in the file or among the bundles, from 0. */
  readonly index: number;
  /** The number of other peers that have the chunk, as far as this peer knows. At least 1. */
  readonly copies: number;
}

/** Another peer, and the file data that this peer has exchanged with it since this peer started. */
export interface PolicyPeer {
  /** The other peer's ID. */
  readonly id: string;
  /** The bytes sent to the other peer, including an upload in progress. */
  readonly sent: number;
  /** The verified bytes received from the other peer. */
  readonly received: number;
}
