// The persistent (immutable) collections that store a supervisor's state.

import { FNV_BASIS, hash as hashText } from "../random.ts";

/**
 * An immutable map with string keys, implemented as a hash trie. An update shares most nodes with
 * the old map, so a new supervisor state does not copy all children.
 */
export interface PersistentMap<V> {
  readonly size: number;
  readonly root: Node<V> | undefined;
}

type Entry<V> = readonly [key: string, value: V];
/** A trie leaf with the entries that share one hash. It almost always has a single entry. */
interface Leaf<V> {
  readonly hash: number;
  readonly entries: readonly Entry<V>[];
}
interface Branch<V> {
  readonly slots: readonly (Node<V> | undefined)[];
}
type Node<V> = Leaf<V> | Branch<V>;

const BITS_PER_LEVEL = 4;
const SLOTS_PER_BRANCH = 1 << BITS_PER_LEVEL;
const NO_SLOTS: readonly undefined[] = Object.freeze(
  new Array<undefined>(SLOTS_PER_BRANCH).fill(undefined),
);

const EMPTY: PersistentMap<never> = Object.freeze({ size: 0, root: undefined });

export function emptyMap<V>(): PersistentMap<V> {
  return EMPTY;
}

export function mapGet<V>(map: PersistentMap<V>, key: string): V | undefined {
  const hash = hashOf(key);
  let node = map.root;
  for (let shift = 0; node !== undefined && "slots" in node; shift += BITS_PER_LEVEL) {
    node = node.slots[slotOf(hash, shift)];
  }
  return node === undefined ? undefined : find(node, key)?.[1];
}

export function mapSet<V>(map: PersistentMap<V>, key: string, value: V): PersistentMap<V> {
  const added = mapGet(map, key) === undefined ? 1 : 0;
  return { size: map.size + added, root: insert(map.root, hashOf(key), 0, [key, value]) };
}

export function mapDelete<V>(map: PersistentMap<V>, key: string): PersistentMap<V> {
  if (mapGet(map, key) === undefined) return map;
  return { size: map.size - 1, root: remove(map.root, hashOf(key), 0, key) };
}

/** Returns the values of `map` in no particular order. */
export function mapValues<V>(map: PersistentMap<V>): V[] {
  const values: V[] = [];
  eachEntry(map.root, ([, value]) => values.push(value));
  return values;
}

/** Returns a superset of the keys whose values differ. Shared subtrees are skipped. */
export function changedKeys<V>(a: PersistentMap<V>, b: PersistentMap<V>): Set<string> {
  const keys = new Set<string>();
  collectChangedKeys(a.root, b.root, keys);
  return keys;
}

function collectChangedKeys<V>(
  a: Node<V> | undefined,
  b: Node<V> | undefined,
  into: Set<string>,
): void {
  if (a === b) return;
  if (a !== undefined && b !== undefined && "slots" in a && "slots" in b) {
    for (let slot = 0; slot < SLOTS_PER_BRANCH; slot++) {
      collectChangedKeys(a.slots[slot], b.slots[slot], into);
    }
    return;
  }
  for (const node of [a, b]) eachEntry(node, ([key]) => into.add(key));
}

function eachEntry<V>(node: Node<V> | undefined, fn: (entry: Entry<V>) => void): void {
  if (node === undefined) return;
  if ("slots" in node) { for (const slot of node.slots) eachEntry(slot, fn); }
  else node.entries.forEach(fn);
}

/** `shift` is the number of hash bits that higher levels have used. */
function insert<V>(
  node: Node<V> | undefined,
  hash: number,
  shift: number,
  entry: Entry<V>,
): Node<V> {
  if (node === undefined) return { hash, entries: [entry] };
  if ("slots" in node) {
    const slot = slotOf(hash, shift);
    return replace(node, slot, insert(node.slots[slot], hash, shift + BITS_PER_LEVEL, entry));
  }
  if (node.hash === hash) {
    return { hash, entries: [...node.entries.filter(([key]) => key !== entry[0]), entry] };
  }
  const split = replace({ slots: NO_SLOTS }, slotOf(node.hash, shift), node);
  return insert(split, hash, shift, entry);
}

/** Returns a copy of the trie `node` without `key`, or undefined if the node becomes empty. */
function remove<V>(
  node: Node<V> | undefined,
  hash: number,
  shift: number,
  key: string,
): Node<V> | undefined {
  if (node === undefined) return undefined;
  if ("slots" in node) {
    const slot = slotOf(hash, shift);
    const left = replace(node, slot, remove(node.slots[slot], hash, shift + BITS_PER_LEVEL, key));
    return left.slots.every((part) => part === undefined) ? undefined : left;
  }
  const entries = node.entries.filter(([other]) => other !== key);
  return entries.length === 0 ? undefined : { hash: node.hash, entries };
}

function replace<V>(node: Branch<V>, slot: number, child: Node<V> | undefined): Branch<V> {
  const slots = node.slots.slice();
  slots[slot] = child;
  return { slots };
}

function find<V>(leaf: Leaf<V>, key: string): Entry<V> | undefined {
  return leaf.entries.find(([other]) => other === key);
}

function slotOf(hash: number, shift: number): number {
  return (hash >>> shift) & (SLOTS_PER_BRANCH - 1);
}

function hashOf(key: string): number {
  return hashText(key, FNV_BASIS);
}

/** An immutable first-in, first-out queue. Adding and taking cost amortized constant time. */
export interface PersistentQueue<T> {
  readonly size: number;
  /** The items to take next, oldest first. */
  readonly front: List<T>;
  /** The most recently added items, newest first. */
  readonly back: List<T>;
}

type List<T> = { readonly item: T; readonly rest: List<T> } | undefined;

const EMPTY_QUEUE: PersistentQueue<never> = Object.freeze({
  size: 0,
  front: undefined,
  back: undefined,
});

export function emptyQueue<T>(): PersistentQueue<T> {
  return EMPTY_QUEUE;
}

export function queueAdd<T>(queue: PersistentQueue<T>, item: T): PersistentQueue<T> {
  return { size: queue.size + 1, front: queue.front, back: { item, rest: queue.back } };
}

/** Returns the oldest item and the remaining queue, or undefined if `queue` is empty. */
export function queueTake<T>(
  queue: PersistentQueue<T>,
): { readonly item: T; readonly queue: PersistentQueue<T> } | undefined {
  let { front, back } = queue;
  if (front === undefined) {
    for (; back !== undefined; back = back.rest) front = { item: back.item, rest: front };
  }
  if (front === undefined) return undefined;
  return { item: front.item, queue: { size: queue.size - 1, front: front.rest, back } };
}

/** An immutable, bounded set of the most recently added strings. */
export interface RecentSet {
  readonly known: PersistentMap<true>;
  readonly order: PersistentQueue<string>;
}

export const RECENT_LIMIT = 1_000;

export const EMPTY_RECENT_SET: RecentSet = { known: emptyMap(), order: emptyQueue() };

/** Evicts the oldest string if the set is full. `text` must not be in the set. */
export function addRecent(recent: RecentSet, text: string): RecentSet {
  const known = mapSet(recent.known, text, true);
  const order = queueAdd(recent.order, text);
  if (order.size <= RECENT_LIMIT) return { known, order };
  const oldest = queueTake(order);
  if (oldest === undefined) return { known, order };
  return { known: mapDelete(known, oldest.item), order: oldest.queue };
}

export function isRecent(recent: RecentSet, text: string): boolean {
  return mapGet(recent.known, text) === true;
}
