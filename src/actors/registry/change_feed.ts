// Sends the registry's changes to the watches of all nodes.

import type { ActorId, NodeId } from "../mod.ts";
import { matchesQuery } from "./tables.ts";
import type {
  JoinRecord,
  NameRecord,
  RegistryChange,
  WatchNotification,
  WatchTopic,
} from "./wire.ts";

type Item = NameRecord | JoinRecord;

interface FeedSubscriber {
  readonly node: NodeId;
  readonly watch: number;
  readonly topic: WatchTopic;
  /** The position in the order in which the watches were opened. */
  readonly order: number;
  /** The sequence number of the last notification that was sent to this watch. */
  last: number;
}

/** Numbers the changes of one registry instance, and sends each change to the matching watches. */
export class ChangeFeed {
  readonly #registry: ActorId;
  readonly #send: (node: NodeId, notification: WatchNotification<Item>) => void;
  readonly #all = new Map<string, FeedSubscriber>();
  /** The watches by {@linkcode subjectOf}, so that a change visits only watches that may match. */
  readonly #bySubject = new Map<string, Set<FeedSubscriber>>();
  #seq = 0;
  #opened = 0;

  constructor(
    registry: ActorId,
    send: (node: NodeId, notification: WatchNotification<Item>) => void,
  ) {
    this.#registry = registry;
    this.#send = send;
  }

  get size(): number {
    return this.#all.size;
  }

  /** Assigns each change a sequence number, and sends it to the watches that match it. */
  publish(changes: readonly RegistryChange<Item>[]): void {
    for (const change of changes) {
      this.#seq++;
      for (const follower of this.#followersOf(change.item)) {
        const after = follower.last;
        follower.last = this.#seq;
        this.#send(follower.node, {
          watch: follower.watch,
          registry: this.#registry,
          seq: this.#seq,
          after,
          ...change,
        });
      }
    }
  }

  /** Sends the snapshot `items`, and then every change. Replaces a watch with the same ID. */
  follow(node: NodeId, watch: number, topic: WatchTopic, items: readonly Item[]): void {
    this.leave(node, watch);
    const follower: FeedSubscriber = { node, watch, topic, order: ++this.#opened, last: this.#seq };
    this.#all.set(keyOf(node, watch), follower);
    const subject = subjectOf(topic);
    this.#bySubject.set(subject, (this.#bySubject.get(subject) ?? new Set()).add(follower));
    this.#send(node, { watch, registry: this.#registry, seq: this.#seq, type: "snapshot", items });
  }

  leave(node: NodeId, watch: number): void {
    const follower = this.#all.get(keyOf(node, watch));
    if (follower === undefined) return;
    this.#all.delete(keyOf(node, watch));
    const subject = subjectOf(follower.topic);
    const followers = this.#bySubject.get(subject);
    followers?.delete(follower);
    if (followers?.size === 0) this.#bySubject.delete(subject);
  }

  leaveNode(node: NodeId): void {
    for (const follower of this.#all.values()) {
      if (follower.node === node) this.leave(node, follower.watch);
    }
  }

  /** Returns the watches whose query or group matches `item`, oldest first. */
  #followersOf(item: Item): Iterable<FeedSubscriber> {
    if ("group" in item) return this.#bySubject.get(`group ${item.group}`) ?? [];
    return [
      ...this.#bySubject.get(`name ${item.name}`) ?? [],
      ...this.#bySubject.get("names") ?? [],
    ]
      .filter(({ topic }) => topic.kind === "names" && matchesQuery(topic.query, item))
      .sort((a, b) => a.order - b.order);
  }
}

/** Returns the index key of a watch: one group, one name, or any number of names. */
function subjectOf(topic: WatchTopic): string {
  if (topic.kind === "group") return `group ${topic.group}`;
  return topic.query.name === undefined ? "names" : `name ${topic.query.name}`;
}

function keyOf(node: NodeId, watch: number): string {
  return `${node}#${watch}`;
}
