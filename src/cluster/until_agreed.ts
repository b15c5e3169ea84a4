import { toError } from "../actor/mod.ts";
import type { Lifetime } from "../actor/lifetime.ts";
import { offAbort, onAbort } from "../actor/lifetime.ts";
import type { Agreement } from "./api.ts";

/** The parts of a cluster that {@linkcode untilAgreed} looks at. */
export interface AgreeingCluster {
  /** The tracker, if there is the one that is waited for. */
  tracker(): Agreement | undefined;
  /** Calls `fn` after every event. */
  on(fn: () => void): Disposable;
  after(ms: number, fn: () => void): Disposable;
  /** Peers that the cluster had before and has not now: their votes may be missed. */
  former(): readonly string[];
  /** What else is known to stand in the way, a sentence each. */
  reasons?(): Promise<readonly string[]>;
  /** Is over when the cluster is closed, which nobody agrees in any more. */
  readonly closing: Lifetime;
}

/** Settles when there is a tracker of an epoch above `above`; rejects after `timeout` ms, default 10 000. */
export function untilAgreed(
  cluster: AgreeingCluster,
  { timeout = 10_000, above = 0, signal }: {
    readonly timeout?: number;
    readonly above?: number;
    readonly signal?: AbortSignal;
  },
): Promise<Agreement> {
  const { closing } = cluster;
  return new Promise((resolve, reject) => {
    const finish = (settle: () => void): void => {
      timer[Symbol.dispose]();
      events[Symbol.dispose]();
      closing.delete(abort);
      offAbort(signal, abort);
      settle();
    };
    const look = (): void => {
      const agreed = cluster.tracker();
      if (agreed !== undefined && agreed.epoch > above) finish(() => resolve(agreed));
    };
    const abort = (): void => {
      finish(() => reject(toError(closing.over ? closing.reason : signal?.reason)));
    };
    const timer = cluster.after(
      timeout,
      () => finish(() => void inVain(cluster, timeout).then(reject, reject)),
    );
    const events = cluster.on(look);
    closing.add(abort);
    onAbort(signal, abort);
    if (closing.over || signal?.aborted) abort();
    else look();
  });
}

async function inVain(cluster: AgreeingCluster, timeout: number): Promise<Error> {
  const former = cluster.former();
  const missed = `${former.join(", ")} used its folder before, and their votes may be missed`;
  const why = [...(former.length === 0 ? [] : [missed]), ...await cluster.reasons?.() ?? []];
  return new Error([`No tracker was agreed on within ${timeout} ms`, ...why].join("; "));
}
