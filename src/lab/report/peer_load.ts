// Formats the load of a run's peers for the report's table of peers.

import { isSaturated } from "../cluster/notes/overload_notes.ts";
import type { LoadStats, Mode } from "../core/results/run_result.ts";
import { formatValue } from "../core/statistics/format.ts";
import { html, type HtmlChild } from "./html.ts";

/** Returns whether the run has a figure to show. A simulation without a `slow` fault has none. */
export function hasLoad(load: LoadStats | undefined): load is LoadStats {
  return Object.values(load?.busy ?? {}).concat(Object.values(load?.wait ?? {}))
    .some((value) => value > 0);
}

export function renderBusyShare(peer: string, load: LoadStats): HtmlChild {
  const share = load.busy?.[peer];
  return share === undefined ? "not measured" : highlight(formatValue(share, "part"), peer, load);
}

export function renderLongestWait(peer: string, load: LoadStats): HtmlChild {
  return highlight(`${(load.wait[peer] ?? 0).toFixed(1)} ms`, peer, load);
}

function highlight(text: string, peer: string, load: LoadStats): HtmlChild {
  return isSaturated(peer, load) ? html`<strong>${text}</strong>` : text;
}

/** Returns the sentences that explain the columns of the load, or their absence. */
export function explainLoad(load: LoadStats | undefined, mode: Mode | undefined): string[] {
  if (load === undefined) return [];
  const simulation = 'In simulation, a peer is busy only under a "slow" fault.';
  if (!hasLoad(load)) return mode === "sim" ? [simulation] : [];
  return [
    "The wait in the mailbox excludes latency, link delays and pauses.",
    ...Object.keys(load.wait).some((peer) => isSaturated(peer, load))
      ? ["Bold figures mark a saturated peer."]
      : [],
    ...mode === "sim" ? [simulation] : [],
    ...load.busy === undefined
      ? ["This runtime cannot measure how busy a thread is. Use Node.js for that figure."]
      : [],
  ];
}
