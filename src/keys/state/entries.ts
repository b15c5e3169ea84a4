// `ctx.entries()`: an ordered collection of a durable key, which is read on demand.

import type { Entries } from "../../actors/entries.ts";
import { parseFrozen, toJson } from "../../actors/codec/json.ts";
import { InvalidOptionError } from "../../actors/errors.ts";
import { checkKeys, checkNumber } from "../../actors/validate.ts";
import { applyOverlay, type Changes, type Overlay } from "./changes.ts";
import { decodeId, encodeId, idAfter, toBounds } from "../storage/entry_ids.ts";
import { mayBeTruncated, readUnchanged } from "../storage/entry_pages.ts";
import { ENTRIES_METHOD } from "../../actors/key_protocol/storage.ts";
import type { EntryRange, StoredEntry, StoredValue } from "../storage/records.ts";
import { MAX_VALUE_MIB } from "../../actors/key_protocol/messages.ts";
import type { Transactions } from "./transactions.ts";

const MAX_LISTED_ENTRIES = 100_000;

export class Collection<T, Id extends string | number> implements Entries<T, Id> {
  readonly #transactions: Transactions;
  readonly #name: string;

  constructor(transactions: Transactions, name: string) {
    checkName(name);
    this.#transactions = transactions;
    this.#name = name;
  }

  async get(id: Id): Promise<T | undefined> {
    const collection = this.#name;
    const from = encodeId(id);
    const affectsRead = (changes: Changes): boolean =>
      changes.findEntry(collection, from) !== undefined;
    for (const changes of this.#transactions.listVisibleChanges(affectsRead)) {
      const value = changes.findEntry(collection, from);
      if (value !== undefined) return value === null ? undefined : decodeValue(value);
    }
    const range = { collection, from, to: idAfter(from), reverse: false, limit: 1 };
    const [entry] = await this.#read(range);
    return entry && decodeValue(entry[1]);
  }

  set(id: Id, value: T): void {
    const storedId = encodeId(id);
    const stored = encodeValue(value);
    this.#transactions.change("entries.set()", stored.length)
      .setEntry(this.#name, storedId, stored);
  }

  delete(id: Id): void {
    const storedId = encodeId(id);
    this.#transactions.change("entries.delete()", 0).setEntry(this.#name, storedId, null);
  }

  clear(): void {
    this.#transactions.change("entries.clear()", 0).clearCollection(this.#name);
  }

  async list(options: Parameters<Entries<T, Id>["list"]>[0] = {}): Promise<[Id, T][]> {
    checkKeys(options, ["prefix", "after", "before", "reverse", "limit"]);
    const { prefix, after, before, reverse = false, limit: wanted = Infinity } = options;
    checkNumber(wanted, "limit", { whole: true, from: 0, orInfinity: true });
    if (typeof reverse !== "boolean") {
      throw new InvalidOptionError("reverse", reverse, "true or false");
    }
    const [from, to] = toBounds(prefix, after, before);
    const limit = Math.min(wanted, MAX_LISTED_ENTRIES + 1);
    const range = { collection: this.#name, from, to, reverse, limit };
    const overlay: Overlay = { isCleared: false, entries: new Map() };
    const affectsRead = (changes: Changes): boolean => changes.affects(range);
    for (const changes of this.#transactions.listVisibleChanges(affectsRead).reverse()) {
      changes.addTo(overlay, range);
    }
    const stored = await readUnchanged((rest) => this.#read(rest), range, overlay, mayBeTruncated);
    const entries = applyOverlay(stored, overlay, range);
    if (entries.length > MAX_LISTED_ENTRIES || mayBeTruncated(entries)) {
      throw new InvalidOptionError("limit", wanted, "a lower limit", {
        message: `list() of "${this.#name}" would read more than 100,000 entries or 16 MiB`,
        hint: "Read it in pages with list({ after, limit }).",
      });
    }
    return entries.map(([id, value]) => [decodeId(id) as Id, decodeValue(value)]);
  }

  #read(range: EntryRange): Promise<readonly StoredEntry[]> | [] {
    if (range.limit === 0 || range.from >= range.to) return [];
    return this.#transactions.saved.read(ENTRIES_METHOD, range);
  }
}

/** Checks the name of a collection or a job. */
export function checkName(name: string): void {
  if (typeof name !== "string" || !/^[^\p{Cc}\p{Cs}]{1,64}$/u.test(name)) {
    throw new InvalidOptionError("name", name, "a string of 1 to 64 printable characters");
  }
}

function encodeValue(value: unknown): StoredValue {
  // `instanceof` would miss arrays from other realms.
  if (Object(value)[Symbol.toStringTag] !== "Uint8Array") {
    return toJson(value, "value", MAX_VALUE_MIB);
  }
  const bytes = value as Uint8Array;
  if (bytes.length <= MAX_VALUE_MIB * 2 ** 20) return new Uint8Array(bytes);
  throw new InvalidOptionError("value.length", bytes.length, `at most ${MAX_VALUE_MIB} MiB`);
}

function decodeValue<T>(value: StoredValue): T {
  return typeof value === "string" ? parseFrozen(value) : new Uint8Array(value) as T;
}
