// A node's registry watches, which recover from lost notifications and registry restarts.

import { withTimeout } from "../clock.ts";
import type { Abortable } from "../cell/lifetime.ts";
import {
  type ActorId,
  AskTimeoutError,
  type Clock,
  DEFAULT_ASK_TIMEOUT,
  type NodeId,
  NOPROC,
} from "../mod.ts";
import { type RegistryCalls, registryTimeout } from "./calls.ts";
import { sortByJoinOrder } from "./tables.ts";
import {
  type Claim,
  claimKey,
  type JoinRecord,
  type RegistryChange,
  type WatchNotification,
  type WatchTopic,
} from "./wire.ts";

/** The delay before a request for a snapshot is repeated after it has timed out. */
const SNAPSHOT_RETRY_MS = 100;

interface WatchListener<T extends Claim> {
  /** Called with each batch of changes. `first` is true for the initial snapshot. */
  changed(changes: readonly RegistryChange<T>[], first: boolean): void;
  /** Called once, after the initial snapshot has been delivered. */
  synced(): void;
}

interface Watch {
  readonly number: number;
  readonly topic: WatchTopic;
  readonly subscription: WatchSubscription<Claim>;
  readonly follower: WatchListener<Claim>;
  timer: Disposable | undefined;
}

/**
 * Manages the watches of one node. A watch is resubscribed after a registry restart or a lost
 * notification.
 */
export class Watches {
  readonly #node: NodeId;
  readonly #clock: Clock;
  readonly #calls: RegistryCalls;
  readonly #open = new Map<number, Watch>();
  #last = 0;

  constructor(node: NodeId, clock: Clock, calls: RegistryCalls) {
    this.#node = node;
    this.#clock = clock;
    this.#calls = calls;
  }

  get size(): number {
    return this.#open.size;
  }

  /** The listener receives a snapshot and then every change, until the result is disposed of. */
  open<T extends Claim>(topic: WatchTopic, follower: WatchListener<T>): Disposable {
    const watch: Watch = {
      number: ++this.#last,
      topic,
      subscription: new WatchSubscription<Claim>(),
      // The cast is safe, because the topic determines the item type.
      follower: follower as unknown as WatchListener<Claim>,
      timer: undefined,
    };
    this.#open.set(watch.number, watch);
    this.#subscribe(watch);
    return { [Symbol.dispose]: () => this.#close(watch) };
  }

  #close(watch: Watch): void {
    if (!this.#open.delete(watch.number)) return;
    watch.timer?.[Symbol.dispose]();
    this.#calls.tell("unwatch", [this.#node, watch.number]);
  }

  /** Subscribes all watches again after a registry restart. */
  resubscribe(): void {
    for (const watch of this.#open.values()) this.#subscribe(watch);
  }

  /** Resubscribes if an earlier notification was lost. */
  handleNotification(notification: WatchNotification<Claim>): void {
    const watch = this.#open.get(notification.watch);
    if (watch === undefined) return this.#calls.tell("unwatch", [this.#node, notification.watch]);
    const { subscription, follower } = watch;
    const wasSynced = subscription.synced;
    const taken = subscription.apply(notification);
    if (taken.kind === "gap") return this.#subscribe(watch);
    if (taken.kind === "ignored") return;
    watch.timer?.[Symbol.dispose]();
    watch.timer = undefined;
    follower.changed(taken.changes, taken.first);
    if (!wasSynced) follower.synced();
  }

  /** Asks for a new snapshot and later changes. Retries if the snapshot does not arrive. */
  #subscribe(watch: Watch): void {
    const { registry } = this.#calls;
    // If no registry is running, `resubscribe()` opens this watch when one starts.
    if (registry === undefined) return void this.#calls.ensureStarted();
    watch.timer?.[Symbol.dispose]();
    watch.timer = undefined;
    watch.subscription.expect(registry);
    const current = (): boolean =>
      this.#calls.registry === registry && this.#open.has(watch.number) &&
      watch.subscription.awaiting;
    this.#calls.ask(registry, "watch", [this.#node, watch.number, watch.topic]).then(
      // The registry sends the snapshot before it replies, but the snapshot usually still waits in
      // the kernel's mailbox. An early retry would add requests to a system that is already slow.
      () => current() && this.#scheduleRetry(watch, DEFAULT_ASK_TIMEOUT),
      (error) => current() && error instanceof AskTimeoutError && this.#scheduleRetry(watch),
    );
  }

  #scheduleRetry(watch: Watch, ms: number = SNAPSHOT_RETRY_MS): void {
    watch.timer?.[Symbol.dispose]();
    watch.timer = this.#clock.setTimeout(() => this.#subscribe(watch), ms);
  }
}

/** The result of applying one notification to a subscription. */
type ApplyResult<T extends Claim> =
  /** The changes to deliver. `first` is true for the initial snapshot. */
  | {
    readonly kind: "changes";
    readonly changes: readonly RegistryChange<T>[];
    readonly first: boolean;
  }
  /** The notification was stale or a duplicate. */
  | { readonly kind: "ignored" }
  /** An earlier notification was lost, so a new snapshot is needed. */
  | { readonly kind: "gap" };

const IGNORED = Object.freeze({ kind: "ignored" as const });
const GAP = Object.freeze({ kind: "gap" as const });

/**
 * A watcher's local copy of the registry's entries, implemented as a pure state machine.
 *
 * Notifications may be lost, duplicated or late, and the registry may restart. The changes that
 * this class returns still always lead from one real state of the registry to a later real state.
 */
export class WatchSubscription<T extends Claim> {
  #view = new Map<string, T>();
  #registry: ActorId | undefined;
  #seq = 0;
  #synced = false;
  #awaiting = true;

  get items(): Iterable<T> {
    return this.#view.values();
  }

  /** Whether the first snapshot has arrived. */
  get synced(): boolean {
    return this.#synced;
  }

  /** Whether the subscription is waiting for a snapshot, and ignores changes until then. */
  get awaiting(): boolean {
    return this.#awaiting;
  }

  /** Starts waiting for a snapshot. Notifications from other registries are ignored from now on. */
  expect(registry: ActorId): void {
    this.#registry = registry;
    this.#awaiting = true;
  }

  apply(notification: WatchNotification<T>): ApplyResult<T> {
    if (notification.registry !== this.#registry) return IGNORED;
    if (notification.type === "snapshot") {
      return this.#applySnapshot(notification.seq, notification.items);
    }
    if (this.#awaiting || notification.seq <= this.#seq) return IGNORED;
    if (notification.after !== this.#seq) {
      this.#awaiting = true;
      return GAP;
    }
    this.#seq = notification.seq;
    const { item } = notification;
    if (notification.type === "added") this.#view.set(claimKey(item), item);
    else this.#view.delete(claimKey(item));
    const change: RegistryChange<T> = notification.type === "added"
      ? { type: "added", item }
      : { type: "removed", item, reason: notification.reason };
    return { kind: "changes", changes: [change], first: false };
  }

  /** Replaces the replica with a snapshot, and returns the differences as changes. */
  #applySnapshot(seq: number, items: readonly T[]): ApplyResult<T> {
    if (!this.#awaiting) return IGNORED;
    const before = this.#view;
    const first = !this.#synced;
    this.#view = new Map(items.map((item) => [claimKey(item), item]));
    this.#seq = seq;
    this.#awaiting = false;
    this.#synced = true;
    const changes: RegistryChange<T>[] = [];
    for (const [key, item] of before) {
      if (!this.#view.has(key)) changes.push({ type: "removed", item, reason: NOPROC });
    }
    for (const [key, item] of this.#view) {
      if (!before.has(key)) changes.push({ type: "added", item });
    }
    return { kind: "changes", changes, first };
  }
}

/** Beyond this number of groups, the least recently used group is evicted. */
const MAX_CACHED_GROUPS = 1_024;

/**
 * Caches the members of the groups that this node publishes to, and keeps them current with
 * watches.
 */
export class GroupLists {
  readonly #clock: Clock;
  readonly #watches: Watches;
  /**
   * The cached groups, least recently used first. Every thread loads this module, and loading
   * lru-cache would slow its startup.
   */
  readonly #lists = new Map<string, GroupList>();

  constructor(clock: Clock, watches: Watches) {
    this.#clock = clock;
    this.#watches = watches;
  }

  /** The members in join order, or undefined until {@linkcode GroupLists.ready} has loaded them. */
  members(group: string): readonly ActorId[] | undefined {
    const list = this.#use(group);
    return list?.synced ? list.members : undefined;
  }

  /**
   * Resolves when the members of `group` are cached.
   *
   * @throws AskTimeoutError after the default ask timeout, or the reason of `signal` if it is
   * aborted
   */
  async ready(group: string, signal: Abortable | undefined): Promise<void> {
    const list = this.#use(group) ?? this.#add(group);
    await withTimeout(this.#clock, list.settled, {
      ms: DEFAULT_ASK_TIMEOUT,
      timeoutError: () => registryTimeout("publish"),
      signal,
    });
  }

  /** Returns the cached list of `group`, if any, and makes it the most recently used. */
  #use(group: string): GroupList | undefined {
    const list = this.#lists.get(group);
    if (list === undefined) return undefined;
    this.#lists.delete(group);
    this.#lists.set(group, list);
    return list;
  }

  #add(group: string): GroupList {
    const list = new GroupList(this.#watches, group);
    this.#lists.set(group, list);
    if (this.#lists.size > MAX_CACHED_GROUPS) {
      const [oldestGroup, oldest] = this.#lists.entries().next().value!;
      this.#lists.delete(oldestGroup);
      oldest[Symbol.dispose]();
    }
    return list;
  }
}

class GroupList implements Disposable {
  /** Resolves when the first snapshot has arrived, or when this list is evicted. */
  readonly settled: Promise<void>;
  synced = false;
  readonly #joins = new Map<string, JoinRecord>();
  readonly #watch: Disposable;
  #members: readonly ActorId[] | undefined;
  #settle!: () => void;

  constructor(watches: Watches, group: string) {
    this.settled = new Promise((resolve) => (this.#settle = resolve));
    this.#watch = watches.open<JoinRecord>(
      { kind: "group", group },
      {
        changed: (changes) => this.#apply(changes),
        synced: () => {
          this.synced = true;
          this.#settle();
        },
      },
    );
  }

  get members(): readonly ActorId[] {
    return this.#members ??= sortByJoinOrder(this.#joins.values()).map((join) => join.id);
  }

  #apply(changes: readonly RegistryChange<JoinRecord>[]): void {
    this.#members = undefined;
    for (const { type, item } of changes) {
      if (type === "added") this.#joins.set(claimKey(item), item);
      else this.#joins.delete(claimKey(item));
    }
  }

  [Symbol.dispose](): void {
    this.#watch[Symbol.dispose]();
    this.#settle();
  }
}
