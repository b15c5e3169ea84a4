// Reports lost messages to the threads of their receivers, which count them for the observer.

import type { Loss } from "../../meter.ts";
import { type ActorId, kernelId, type NodeId, nodeOf } from "../../mod.ts";
import type { ActorNode } from "../../node/node.ts";
import { makeRef } from "../../refs/make_ref.ts";
import type { KernelProtocol, LostMessages } from "./wire.ts";

/** Losses are sent in batches, because their receiver is probably overloaded. */
const BATCH_MS = 200;

/** Collects the losses of messages from this thread to actors on other threads. */
export class RemoteLosses {
  readonly #node: ActorNode;
  readonly #pending = new Map<NodeId, Map<string, LostMessages>>();

  constructor(node: ActorNode) {
    this.#node = node;
  }

  add(to: ActorId, loss: Loss, count: number, keyed: string | undefined): void {
    if (this.#pending.size === 0) this.#node.host.setUnrefTimeout?.(() => this.#send(), BATCH_MS);
    const losses = this.#pending.get(nodeOf(to)) ?? new Map<string, LostMessages>();
    const key = `${to} ${loss} ${keyed}`;
    losses.set(key, { to, loss, keyed, count: count + (losses.get(key)?.count ?? 0) });
    this.#pending.set(nodeOf(to), losses);
  }

  #send(): void {
    const { base, host, outside } = this.#node;
    for (const [node, losses] of this.#pending) {
      if (base.closed || host.down(node) !== undefined) continue;
      const kernel = makeRef<KernelProtocol>(outside, kernelId(node), undefined);
      kernel.tell.countLosses([...losses.values()]);
    }
    this.#pending.clear();
  }
}
