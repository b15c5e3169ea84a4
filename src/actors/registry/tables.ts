// The registry's name and group tables. They contain only data and rules, and send no messages.

import {
  type ActorId,
  type ExitReason,
  type Meta,
  type NameQuery,
  type NodeId,
  nodeOf,
} from "../mod.ts";
import {
  claimKey,
  isSameClaim,
  type JoinRecord,
  type NameRecord,
  type RegistryChange,
} from "./wire.ts";

type NameChange = RegistryChange<NameRecord>;

/** Maps names to their owners. Every mutating method returns the changes that it made, in order. */
export class NameTable {
  readonly #records = new Map<string, NameRecord>();
  readonly #byOwner = new Map<ActorId, Set<string>>();
  /**
   * The highest-ranked registration that each name has had (see `registry.raise()`). The entry
   * remains after the name is released, so that an outdated actor with a lower rank cannot take the
   * name.
   */
  readonly #highest = new Map<string, NameRecord>();

  get size(): number {
    return this.#records.size;
  }

  get(name: string): NameRecord | undefined {
    return this.#records.get(name);
  }

  /** The highest-ranked registration that `name` has ever had. Its actor may have exited since. */
  highest(name: string): NameRecord | undefined {
    return this.#highest.get(name);
  }

  /** Returns the records that match `query`, sorted by name in UTF-16 code unit order. */
  list(query: NameQuery = {}): NameRecord[] {
    if (query.name !== undefined) {
      const record = this.#records.get(query.name);
      return record !== undefined && matchesQuery(query, record) ? [record] : [];
    }
    return [...this.#records.values()].filter((record) => matchesQuery(query, record))
      .sort((a, b) => a.name < b.name ? -1 : 1);
  }

  /** Registers `record` if its name is free. Otherwise, changes nothing. */
  claim(record: NameRecord): NameChange[] {
    if (this.#records.has(record.name)) return [];
    const afterRank = this.#highest.get(record.name)?.rank;
    return [this.#put(afterRank === undefined ? record : { ...record, afterRank })];
  }

  /**
   * Registers `record` under its name if its rank is higher than every earlier rank for that name.
   * Leaders use their election term as the rank, so an old leader cannot take a name from a newer
   * leader.
   *
   * The highest-ranked record may also be submitted again, because its sender retries if the reply
   * was lost.
   */
  raise(record: NameRecord): NameChange[] {
    const highest = this.#highest.get(record.name);
    if (highest !== undefined && record.rank <= highest.rank && !isSameClaim(record, highest)) {
      return [];
    }
    const before = this.#records.get(record.name);
    if (before !== undefined && isSameClaim(before, record)) return [];
    this.#highest.set(record.name, record);
    const changes = before === undefined ? [] : [this.#remove(before, "explicit")];
    return [...changes, this.#put(record)];
  }

  /** Restores a name that was registered before the registry restarted. */
  restore(record: NameRecord): NameChange[] {
    return record.rank > 0 ? this.raise(record) : this.claim(record);
  }

  /**
   * After a registry restart, restores `record` as the highest rank that its name has had (see
   * `registry.raise()`). If the name's current owner registered with a lower rank, that owner loses
   * the name.
   */
  overtake(record: NameRecord): NameChange[] {
    const highest = this.#highest.get(record.name);
    if (highest !== undefined && highest.rank >= record.rank) return [];
    this.#highest.set(record.name, record);
    const before = this.#records.get(record.name);
    const overtaken = before !== undefined && before.rank > 0 && before.rank < record.rank;
    return overtaken ? [this.#remove(before, "explicit")] : [];
  }

  /** Removes `name`. If `id` is given, the name is removed only if that actor owns it. */
  unregister(name: string, id: ActorId | undefined): NameChange[] {
    const record = this.#records.get(name);
    if (record === undefined || (id !== undefined && record.id !== id)) return [];
    return [this.#remove(record, "explicit")];
  }

  release(id: ActorId, reason: ExitReason): NameChange[] {
    const names = [...this.#byOwner.get(id) ?? []];
    return names.map((name) => this.#remove(this.#records.get(name) as NameRecord, reason));
  }

  releaseNode(node: NodeId, reason: ExitReason): NameChange[] {
    const owners = [...this.#byOwner.keys()].filter((id) => nodeOf(id) === node);
    return owners.flatMap((id) => this.release(id, reason));
  }

  #put(record: NameRecord): NameChange {
    this.#records.set(record.name, record);
    const names = this.#byOwner.get(record.id);
    if (names === undefined) this.#byOwner.set(record.id, new Set([record.name]));
    else names.add(record.name);
    return { type: "added", item: record };
  }

  #remove(record: NameRecord, reason: ExitReason | "explicit"): NameChange {
    this.#records.delete(record.name);
    const names = this.#byOwner.get(record.id);
    names?.delete(record.name);
    if (names?.size === 0) this.#byOwner.delete(record.id);
    return { type: "removed", item: record, reason };
  }
}

export function matchesQuery(
  query: NameQuery,
  record: { readonly name: string; readonly meta: Meta },
): boolean {
  if (query.name !== undefined && record.name !== query.name) return false;
  if (query.prefix !== undefined && !record.name.startsWith(query.prefix)) return false;
  for (const [key, value] of Object.entries(query.meta ?? {})) {
    if (!Object.hasOwn(record.meta, key) || record.meta[key] !== value) return false;
  }
  return true;
}

type JoinChange = RegistryChange<JoinRecord>;

/**
 * Stores the members of each group, like OTP's `pg`. An actor has one membership for each time that
 * it joined. Every mutating method returns the changes that it made, in order.
 */
export class GroupTable {
  readonly #groups = new Map<string, Map<string, JoinRecord>>();
  readonly #byOwner = new Map<ActorId, Map<string, JoinRecord>>();
  #lastOrder = 0;

  /** The number of groups that have members. */
  get size(): number {
    return this.#groups.size;
  }

  /** Returns the stored version of `record`, or undefined if it is not in its group. */
  get(record: JoinRecord): JoinRecord | undefined {
    return this.#groups.get(record.group)?.get(claimKey(record));
  }

  /** Returns the memberships of `group` in join order. */
  members(group: string): JoinRecord[] {
    return sortByJoinOrder(this.#groups.get(group)?.values() ?? []);
  }

  /** Appends a membership to its group. Repeating the same record changes nothing. */
  join(record: JoinRecord): JoinChange[] {
    if (this.get(record) !== undefined) return [];
    return [this.#put({ ...record, order: this.#lastOrder + 1 })];
  }

  /** Restores a membership from before a registry restart, at its original position. */
  restore(record: JoinRecord): JoinChange[] {
    return this.get(record) === undefined ? [this.#put(record)] : [];
  }

  leave(record: JoinRecord): JoinChange[] {
    const present = this.get(record);
    return present === undefined ? [] : [this.#remove(present, "explicit")];
  }

  release(id: ActorId, reason: ExitReason): JoinChange[] {
    const joins = [...this.#byOwner.get(id)?.values() ?? []];
    return joins.map((record) => this.#remove(record, reason));
  }

  releaseNode(node: NodeId, reason: ExitReason): JoinChange[] {
    const owners = [...this.#byOwner.keys()].filter((id) => nodeOf(id) === node);
    return owners.flatMap((id) => this.release(id, reason));
  }

  #put(record: JoinRecord): JoinChange {
    this.#lastOrder = Math.max(this.#lastOrder, record.order);
    const key = claimKey(record);
    addToIndex(this.#groups, record.group, key, record);
    addToIndex(this.#byOwner, record.id, key, record);
    return { type: "added", item: record };
  }

  #remove(record: JoinRecord, reason: ExitReason | "explicit"): JoinChange {
    const key = claimKey(record);
    removeFromIndex(this.#groups, record.group, key);
    removeFromIndex(this.#byOwner, record.id, key);
    return { type: "removed", item: record, reason };
  }
}

export function sortByJoinOrder(records: Iterable<JoinRecord>): JoinRecord[] {
  return [...records].sort((a, b) => a.order - b.order || (claimKey(a) < claimKey(b) ? -1 : 1));
}

function addToIndex<K>(
  index: Map<K, Map<string, JoinRecord>>,
  of: K,
  key: string,
  record: JoinRecord,
): void {
  const inner = index.get(of);
  if (inner === undefined) index.set(of, new Map([[key, record]]));
  else inner.set(key, record);
}

function removeFromIndex<K>(index: Map<K, Map<string, JoinRecord>>, of: K, key: string): void {
  const inner = index.get(of);
  inner?.delete(key);
  if (inner?.size === 0) index.delete(of);
}
