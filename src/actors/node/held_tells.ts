// Fetches the tells that backpressure holds in their senders' threads.

import type { ActorCell } from "../cell/actor_cell.ts";
import { AskTimeoutError } from "../errors.ts";
import { type ActorId, kernelId, type NodeId } from "../ids.ts";
import type { Sender } from "../refs/make_ref.ts";

/** Returns the threads that are known to hold tells for `cell`. */
export function listHoldingNodes({ inbox }: ActorCell): NodeId[] {
  return inbox.throttledSources.filter(({ held }) => held > 0).map(({ node }) => node);
}

/** Asks `nodes` to send what they hold for `receivers`. Returns those that do not reply in time. */
export async function releaseHeldTells(
  sender: Sender,
  nodes: readonly NodeId[],
  receivers: ReadonlySet<ActorId>,
  timeout: number,
): Promise<NodeId[]> {
  const options = { timeout, background: true };
  const unanswered = await Promise.all([...new Set(nodes)].map((node) =>
    // A thread that has exited in the meantime holds nothing.
    sender.ask(kernelId(node), "releaseHeld", [receivers], options)
      .then(() => [], (error) => error instanceof AskTimeoutError ? [node] : [])
  ));
  return unanswered.flat();
}
