// The messages between the registry actor and the nodes.

import { ROUTER_META } from "../key_protocol/routing.ts";
import type { ActorId, ExitReason, Meta, NameQuery, NodeId } from "../mod.ts";

/**
 * Identifies one name registration or group membership of the actor `id`. `mark` is a serial number
 * that is unique on the actor's node.
 */
export interface Claim {
  readonly id: ActorId;
  readonly mark: number;
}

/** A registered name, as it is sent in messages and stored in the name table. */
export interface NameRecord extends Claim {
  readonly name: string;
  readonly meta: Meta;
  /**
   * The priority of this registration: `registry.raise()` gives a name to the actor with the
   * highest rank. The rank is 0 for a name from `registry.register()`.
   */
  readonly rank: number;
  /**
   * For a name from `registry.register()`, the highest rank that the name had before this
   * registration. The registry sets this field only if the name was ever raised.
   */
  readonly afterRank?: number;
  /** Set by the registry if `registry.expect()` was awaiting an owner of the name. */
  readonly wasAwaited?: true;
}

export function isRouter(record: NameRecord): boolean {
  return record.meta[ROUTER_META] === true;
}

/** One membership in a group. An actor that joined twice has two records. */
export interface JoinRecord extends Claim {
  readonly group: string;
  /**
   * The position in the system-wide join order, which continues across registry restarts. It is 0
   * until the registry assigns it.
   */
  readonly order: number;
}

/** An addition to or removal from the name table or the group table. */
export type RegistryChange<T extends Claim> =
  | { readonly type: "added"; readonly item: T }
  | {
    readonly type: "removed";
    readonly item: T;
    readonly reason: ExitReason | "explicit";
  };

export type WatchTopic =
  | { readonly kind: "names"; readonly query: NameQuery }
  | { readonly kind: "group"; readonly group: string };

/**
 * A notification from the registry to a watch: first a snapshot, then each change. `seq` numbers
 * the changes of one registry instance. `after` is the `seq` of this watch's previous notification,
 * which reveals lost notifications.
 */
export type WatchNotification<T extends Claim> =
  & { readonly watch: number; readonly registry: ActorId; readonly seq: number }
  & (
    | { readonly type: "snapshot"; readonly items: readonly T[] }
    | RegistryChange<T> & { readonly after: number }
  );

/** The claims of one node's live actors, which the node sends to a restarted registry. */
export interface NodeClaims {
  readonly names: readonly NameRecord[];
  readonly joins: readonly JoinRecord[];
  /** The highest-ranked registration that this node has seen for each raised name. */
  readonly ranks: readonly NameRecord[];
}

export type RegistryProtocol = {
  /**
   * Registers the name if it is free. Returns the name's current record, or undefined if the
   * claiming actor has exited.
   */
  claim(record: NameRecord): NameRecord | undefined | Promise<NameRecord | undefined>;
  /**
   * Assigns the name if the record's rank is the highest so far. Returns the highest-ranked record,
   * or undefined if the claiming actor has exited.
   */
  raise(record: NameRecord): NameRecord | undefined | Promise<NameRecord | undefined>;
  /** Returns whether `name` was removed. If `id` is given, only that actor's entry is removed. */
  unregister(name: string, id: ActorId | undefined): boolean | Promise<boolean>;
  /**
   * Returns the record for `name`. If the name exists, the node `asker` is notified once of its
   * next change. For a key of a `keyed()` child, returns the latest record of the child's router.
   */
  lookup(
    name: string,
    asker: NodeId | undefined,
  ): NameRecord | undefined | Promise<NameRecord | undefined>;
  list(query: NameQuery): NameRecord[] | Promise<NameRecord[]>;
  /** Returns the membership with its `order` set, or undefined if the actor has exited. */
  join(record: JoinRecord): JoinRecord | undefined | Promise<JoinRecord | undefined>;
  leave(record: JoinRecord): boolean | Promise<boolean>;
  /** Returns the memberships of `group` in join order. */
  members(group: string): JoinRecord[] | Promise<JoinRecord[]>;
  watch(node: NodeId, watch: number, topic: WatchTopic): void | Promise<void>;
  unwatch(node: NodeId, watch: number): void | Promise<void>;
  /** Releases all names and memberships of the exited actor `id`. */
  release(id: ActorId): void;
  /** Releases the names and memberships of all actors on the exited `node`. */
  nodeDown(node: NodeId, reason: ExitReason): void;
  /**
   * Re-registers the names and group memberships of one node after a registry restart. Returns the
   * names that other actors have taken in the meantime.
   */
  reclaim(node: NodeId, holding: NodeClaims): NameRecord[];
  /** Starts answering the queued requests, after every node has re-registered its claims. */
  open(): void;
};

/**
 * The methods of a node's registry client that other threads can call. The callers are the registry
 * actor, the thread manager and other nodes. Each node exposes these methods through its kernel,
 * the internal actor that manages the node.
 */
export type RegistryListener = {
  /** Announces the registry `id`. Resolves when this node has re-registered its claims. */
  registryIs(id: ActorId): Promise<void>;
  registryNews(notification: WatchNotification<Claim>): void;
  /** Invalidates this node's cached owner of `name`. */
  registryChanged(name: string): void;
  /** Announces that `record` is now the highest-ranked registration of its name. */
  registryRank(record: NameRecord): void;
  registryClaim(name: string, id: ActorId, meta: Meta): Promise<void>;
  registryRaise(
    name: string,
    id: ActorId,
    rank: number,
    meta: Meta,
  ): Promise<NameRecord>;
  registryUnregister(name: string, id: ActorId): Promise<boolean>;
  registryJoin(group: string, id: ActorId): Promise<JoinRecord>;
  registryLeave(record: JoinRecord): Promise<boolean>;
};

/** Returns a system-wide unique key for the name registration or group membership `item`. */
export function claimKey(item: Claim): string {
  return `${item.id}#${item.mark}`;
}

/** Two separate registrations by the same actor are not the same claim. */
export function isSameClaim(a: Claim, b: Claim): boolean {
  return a.mark === b.mark && a.id === b.id;
}

/**
 * Returns whether the ranked registration `raised` was made after the registration `record` of the
 * same name, and therefore ended it. The result does not depend on the order in which a node
 * learns of the two, because a reply can overtake a notification that waits in a mailbox.
 */
export function supersedes(raised: NameRecord, record: NameRecord): boolean {
  return raised.rank > (record.afterRank ?? record.rank);
}
