// Represents a `keyed()` child that has stopped during a shutdown, until its shards have moved.

import type { CallMessage } from "./calls/messages.ts";
import type { Peer } from "./calls/peers.ts";
import type { ReplicaChild } from "./replica.ts";

/**
 * The child's keys must have stopped, and their saves must have settled. This tenant holds nothing,
 * so the membership moves every shard that the table still assigns to this member.
 */
export class DepartedChild implements ReplicaChild {
  readonly name: string;
  readonly intent = "release";
  readonly held: ReplicaChild["held"] = new Map();
  readonly isBlocked = false;

  constructor(name: string) {
    this.name = name;
  }

  serve(from: Peer, { n }: CallMessage): void {
    from.send({ k: "refused", n });
  }

  observe(): void {}
  watchOpenCalls(): void {}
  resume(): void {}
  rejoin(): void {}
  async close(): Promise<void> {}
  async reset(): Promise<void> {}
  async handOver(): Promise<void> {}
}
