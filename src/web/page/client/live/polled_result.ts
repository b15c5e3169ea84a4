// A hook that polls a method of the running cluster.

import { useEffect, useMemo, useState } from "preact/hooks";
import type { LiveSource } from "./live_source.ts";

/** The minimum and maximum time between two calls by `usePolledResult`. */
const MIN_POLL_INTERVAL_MS = 1_000;
const MAX_POLL_INTERVAL_MS = 60_000;

/**
 * Repeatedly calls a method of the cluster's control socket while the page is visible, and returns
 * the latest result for `params`, and the error if the last two calls have failed. A single call
 * can fail because a failover has just begun. The interval is one second.
 *
 * @param changeKey any value that changes when the result may be outdated. With it, the interval
 * doubles after each result, and returns to one second when the value changes.
 */
export function usePolledResult<T>(
  source: LiveSource,
  method: string,
  params: Readonly<Record<string, unknown>>,
  changeKey?: unknown,
): { readonly result?: T; readonly problem?: string } {
  const [, render] = useState({});
  const latest = useMemo(() => ({}), [JSON.stringify([method, params])]);
  useEffect(() => {
    let timer: ReturnType<typeof setTimeout> | undefined;
    let over = false;
    let wait = MIN_POLL_INTERVAL_MS;
    let failures = 0;
    const ask = async (): Promise<void> => {
      const outcome = document.hidden ? undefined : await source.ask(method, params)
        .then((result) => ({ result }), ({ message }: Error) => ({ problem: message }));
      if (over) return;
      if (outcome !== undefined) {
        failures = "problem" in outcome ? failures + 1 : 0;
        render({ ...Object.assign(latest, { problem: undefined }, failures === 1 ? {} : outcome) });
      }
      if (outcome !== undefined && "result" in outcome && changeKey !== undefined) wait *= 2;
      timer = setTimeout(
        ask,
        document.hidden ? MIN_POLL_INTERVAL_MS : Math.min(wait, MAX_POLL_INTERVAL_MS),
      );
    };
    void ask();
    return () => {
      over = true;
      Object.assign(latest, { problem: undefined });
      clearTimeout(timer);
    };
  }, [source, latest, changeKey]);
  return latest;
}
