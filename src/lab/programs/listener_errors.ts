// Keeps a failed assertion in a scenario program's listener from ending the process.

import type { SystemEvent } from "../../actors/mod.ts";
import type { Cluster } from "../../p2p/cluster/mod.ts";

/** Passes the errors of later listeners of `cluster` to `onError`, also those of async listeners. */
export function catchListenerErrors(cluster: Cluster, onError: (error: unknown) => void): void {
  const on = cluster.on.bind(cluster);
  cluster.on = (
    kind: string,
    listener: (event: never) => unknown,
    options?: { readonly signal?: AbortSignal },
  ): Disposable => {
    const guarded = (event: SystemEvent): void => {
      try {
        const result = listener(event as never);
        if (result instanceof Promise) result.catch(onError);
      } catch (error) {
        onError(error);
      }
    };
    return on(kind, guarded, options);
  };
}
