// Selects the flows of file data that the cluster diagram draws as arrows.

import type { RunHistory } from "./history.ts";
import type { RunningTransfer } from "./transfers.ts";

/** File data that moves from a holder to a receiver. Both are peer indexes. */
export interface Flow extends Omit<RunningTransfer, "holders"> {
  readonly holder: number;
}

/** More arrows would be unreadable. Every receiver keeps one arrow, even above this limit. */
const MAX_FLOWS = 40;

/**
 * Returns the flows at time `t`, with at most one from each holder to each receiver. If there are
 * too many, each receiver keeps its fastest holders.
 */
export function flowsAt(history: RunHistory, t: number): Flow[] {
  const transfers = history.transfers.at(t);
  if (transfers.length === 0) return [];
  const canSend = createLinkCheck(history, t);
  const byReceiver = new Map<number, Flow[]>();
  for (const { holders, ...transfer } of transfers) {
    const { receiver } = transfer;
    const flows = byReceiver.get(receiver) ?? [];
    for (const holder of holders) {
      const isNew = flows.every((flow) => flow.holder !== holder);
      if (isNew && canSend(holder, receiver)) flows.push({ ...transfer, holder });
    }
    byReceiver.set(receiver, flows);
  }
  const groups = [...byReceiver.values()];
  const all = groups.flat();
  if (all.length <= MAX_FLOWS) return all;
  const share = Math.max(1, Math.floor(MAX_FLOWS / groups.length));
  return groups.flatMap((flows) => flows.slice(0, share));
}

/** A receiver reports a holder until its requests time out, although a fault has stopped the data. */
function createLinkCheck(history: RunHistory, t: number): (from: number, to: number) => boolean {
  const { faults } = history;
  const blocked = new Set(faults.blockedLinksAt(t).map(String));
  const paused = faults.at(t).flatMap(({ verb, peers }) => verb === "pause" ? peers : []);
  const isRunning = (peer: number): boolean =>
    history.at(peer, t)?.role !== "down" && !paused.includes(peer);
  return (from, to) =>
    isRunning(from) && isRunning(to) &&
    !blocked.has(`${from},${to}`) && !blocked.has(`${to},${from}`);
}
