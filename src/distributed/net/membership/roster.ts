// The member list of a network, which each machine keeps and sends to the others. This module uses
// no clock, connection or disk.

import type { RefusedMachine } from "../gateway_api.ts";

/** Applies separately to machine entries, bans and voter overrides (pins). */
export const MAX_MACHINES = 1_000;

/**
 * The highest version number of an entry in the member list. A ban is active while its version is
 * odd, and is lifted by adding 1. The limit must therefore be even, or a ban at the limit could
 * never be lifted.
 */
export const MAX_VERSION: number = 2 ** 48;

/**
 * A machine's entry in the member list expires after the machine has been disconnected for this
 * many hours (30 days). The machine is then no longer shown or dialed. The entry is kept, so that
 * an outdated copy from another machine cannot revive it.
 */
export const MAX_ABSENT_HOURS: number = 30 * 24;

/** How long a transient member is remembered after its connection has ended. */
const FORGET_TRANSIENT_MS = 300_000;

/** A machine's description of itself. */
export interface MemberRecord {
  readonly name: string;
  /** The machine's public key, encoded as a string. */
  readonly key: string;
  /** The machine's addresses, each in the form `host:port`. */
  readonly addresses: readonly string[];
  /** The number of the machine's peers that the tracker may choose as voters. Default: 0. */
  readonly voters?: number | undefined;
  /** When the machine started, in milliseconds since 1970 on its own clock. */
  readonly startedAt?: number | undefined;
  /** Increases with each change. Only the machine itself increases the version. */
  readonly version: number;
  /** Whether the machine has left gracefully. Set by any machine that received its `bye`. */
  readonly left: boolean;
  /**
   * How many hours this machine has been disconnected, as counted by the other members. The count
   * is reset when the machine publishes a new version of its record. Default: 0.
   */
  readonly absentHours?: number | undefined;
}

interface Ban extends RefusedMachine {
  /** Increases by 1 with each ban and each lifting. While it is odd, the machine is banned. */
  readonly version: number;
}

/** An operator's decision about one peer, which overrides the tracker's choice of voters. */
interface Pin {
  /** The peer's ID. */
  readonly name: string;
  /** Whether the peer must vote or must not vote. Absent if the decision was withdrawn. */
  readonly votes?: boolean | undefined;
  readonly version: number;
}

export interface MemberList {
  /** The network's ID. If two networks merge, the smaller ID remains. */
  readonly network?: string | undefined;
  readonly cards: readonly MemberRecord[];
  readonly bans: readonly Ban[];
  readonly pins: readonly Pin[];
}

export const EMPTY_MEMBER_LIST: MemberList = { cards: [], bans: [], pins: [] };

type Entry = MemberRecord | Ban | Pin;

/**
 * Returns whether the member list entry `a` is newer than `b` and replaces it. This is a total
 * order, so all machines end up with the same list, even if updates arrive repeatedly or out of
 * order.
 */
function isNewer<T extends Entry>(a: T, b: T | undefined): boolean {
  if (b === undefined) return true;
  if (a.version !== b.version) return a.version > b.version;
  const [content, other] = [contentOf(a), contentOf(b)];
  return content === other ? absentHoursOf(a) > absentHoursOf(b) : content > other;
}

/** Ignores the count of absent hours. */
function isSameRecord(a: MemberRecord, b: MemberRecord | undefined): boolean {
  return a.version === b?.version && contentOf(a) === contentOf(b);
}

function absentHoursOf(entry: Entry): number {
  return (entry as Partial<MemberRecord>).absentHours ?? 0;
}

function isExpired(record: MemberRecord): boolean {
  return absentHoursOf(record) >= MAX_ABSENT_HOURS;
}

/** Breaks the tie between two entries with the same version. */
function contentOf(entry: Entry): string {
  const { left, key, addresses, voters = 0, startedAt = 0, votes } = entry as Partial<
    MemberRecord & Pin
  >;
  return `${left} ${key} ${addresses} ${voters} ${startedAt} ${votes}`;
}

export function bannedMachines(bans: readonly Ban[]): RefusedMachine[] {
  return bans.filter(({ version }) => version % 2 === 1)
    .map(({ name, key }) => key === undefined ? { name } : { name, key });
}

/**
 * One table of the member list, such as its machines or its bans, keyed by name. Also tracks the
 * changed entries that still have to be sent to other machines.
 */
class Entries<T extends Entry> {
  readonly #all: Map<string, T>;
  readonly #changed = new Map<string, T>();

  constructor(entries: readonly T[]) {
    this.#all = new Map(entries.map((entry) => [entry.name, entry]));
  }

  get all(): T[] {
    return [...this.#all.values()];
  }

  get(name: string): T | undefined {
    return this.#all.get(name);
  }

  hasRoomFor(name: string): boolean {
    return this.#all.has(name) || this.#all.size < MAX_MACHINES;
  }

  set(entry: T): void {
    this.#all.set(entry.name, entry);
    this.#changed.set(entry.name, entry);
  }

  /** Stores each entry that is newer than the known one, as far as there is room. */
  merge(entries: readonly T[]): void {
    for (const entry of entries) {
      if (this.hasRoomFor(entry.name) && isNewer(entry, this.get(entry.name))) this.set(entry);
    }
  }

  delete(name: string): void {
    this.#all.delete(name);
    this.#changed.delete(name);
  }

  /** Returns the entries that have changed since the last call. */
  takeChanges(): T[] {
    const changes = [...this.#changed.values()];
    this.#changed.clear();
    return changes;
  }
}

/**
 * The replicated member list of a network. It holds one record per machine, the bans, and the pins
 * (operator overrides of which peers vote). No two records have the same name or key.
 */
export class Roster {
  readonly #self: string;
  readonly #records: Entries<MemberRecord>;
  readonly #bans: Entries<Ban>;
  readonly #pins: Entries<Pin>;
  #network: string | undefined;
  #networkChanged = false;
  /** Whether this machine has published its member record since it started. */
  #published = false;
  /** The records of the absent machines after the last {@linkcode countAbsentHour} call, by name. */
  #lastAbsent = new Map<string, MemberRecord>();
  readonly #isTransient: boolean;
  /** Since when each transient member has been disconnected, by name. */
  #absentSince = new Map<string, number>();

  /** Transient members have a new key at each start, and so never return after an exit. */
  constructor(
    self: string,
    { network, cards: records, bans, pins }: MemberList,
    isTransient = false,
  ) {
    this.#isTransient = isTransient;
    this.#self = self;
    this.#network = network;
    this.#records = new Entries(records);
    this.#bans = new Entries(bans);
    this.#pins = new Entries(pins);
  }

  get all(): MemberList {
    return this.#withNetwork({
      cards: this.#records.all,
      bans: this.#bans.all,
      pins: this.#pins.all,
    });
  }

  /**
   * Returns the list to send to a machine that connects. It omits the transient members that are
   * not `connected`. Otherwise, each newcomer would remember them and pass them on to the next.
   */
  forNewcomer(connected: readonly string[]): MemberList {
    const { all } = this;
    if (!this.#isTransient) return all;
    const names = new Set([this.#self, ...connected]);
    return { ...all, cards: all.cards.filter(({ name }) => names.has(name)) };
  }

  /** Deletes the transient members that have been absent too long. Call it every few seconds. */
  forgetAbsent(connected: readonly string[], now: number): void {
    if (!this.#isTransient) return;
    const present = new Set([this.#self, ...connected]);
    const absentSince = new Map<string, number>();
    for (const { name } of this.#records.all.filter(({ name }) => !present.has(name))) {
      const since = this.#absentSince.get(name) ?? now;
      if (now - since < FORGET_TRANSIENT_MS) absentSince.set(name, since);
      else this.#records.delete(name);
    }
    this.#absentSince = absentSince;
  }

  /** Returns whether the machine is no longer expected to return, and so is not dialed. */
  #isGone(record: MemberRecord): boolean {
    return isExpired(record) || (this.#isTransient && record.left);
  }

  #withNetwork(list: MemberList): MemberList {
    return this.#network === undefined ? list : { network: this.#network, ...list };
  }

  /** The network's ID, or `undefined` if this machine is not a member yet. */
  get network(): string | undefined {
    return this.#network;
  }

  /** The member records of all other machines that are neither banned nor gone. */
  get others(): MemberRecord[] {
    return this.#records.all.filter((record) =>
      record.name !== this.#self && !this.#isGone(record) && !this.isBanned(record)
    );
  }

  get refused(): RefusedMachine[] {
    return bannedMachines(this.#bans.all).filter(({ name }) => name !== this.#self);
  }

  /** Returns the member record of the machine `name`, unless it is missing or gone. */
  record(name: string): MemberRecord | undefined {
    const record = this.#records.get(name);
    return record === undefined || this.#isGone(record) ? undefined : record;
  }

  isBanned({ name, key }: { readonly name?: string; readonly key: string }): boolean {
    return this.refused.some((each) => each.name === name || each.key === key);
  }

  clear(): void {
    this.#network = undefined;
    for (const table of [this.#records, this.#bans, this.#pins]) {
      for (const { name } of table.all) table.delete(name);
    }
  }

  /** Adopts `network` as the ID, unless the network already has a smaller ID. */
  adoptNetworkId(network: string): void {
    if (this.#network !== undefined && this.#network <= network) return;
    this.#network = network;
    this.#networkChanged = true;
  }

  /** Returns the records that changed, ignoring changes that affect only `absentHours`. */
  merge({ network, cards: records, bans, pins }: MemberList): MemberRecord[] {
    if (network !== undefined) this.adoptNetworkId(network);
    this.#bans.merge(bans);
    this.#pins.merge(pins);
    return records.filter((record) => {
      const known = this.#records.get(record.name);
      return isNewer(record, known) && isNewer(record, this.#underOtherName(record)) &&
        this.#put(record) &&
        !isSameRecord(record, known);
    });
  }

  /**
   * Increments `absentHours` of each member that is missing from `connected` and was also missing
   * at the previous call. Call this method once per hour.
   *
   * Every running machine does this. To avoid counting an hour several times, each machine adds 1
   * to the count that it saw at its own previous call, and the highest count wins.
   */
  countAbsentHour(connected: readonly string[]): void {
    const absent = () => this.others.filter(({ name }) => !connected.includes(name));
    for (const record of absent()) {
      const last = this.#lastAbsent.get(record.name);
      if (last?.version !== record.version) continue;
      const absentHours = absentHoursOf(last) + 1;
      if (absentHours > absentHoursOf(record)) this.#put({ ...record, absentHours });
    }
    this.#lastAbsent = new Map(absent().map((record) => [record.name, record]));
  }

  /** A record with the same key but a different name exists if the machine was renamed. */
  #underOtherName({ name, key }: Pick<MemberRecord, "name" | "key">): MemberRecord | undefined {
    return this.#records.all.find((record) => record.key === key && record.name !== name);
  }

  /**
   * Updates this machine's own member record. The record gets a higher version, so that it
   * overrides older or wrong copies on other machines, as in the SWIM protocol. Returns whether the
   * record changed.
   */
  publish(own: Omit<MemberRecord, "name" | "version" | "left">): boolean {
    const known = this.#records.get(this.#self);
    const record = { name: this.#self, ...own, left: false, version: known?.version ?? 0 };
    if (this.#published && !isNewer(record, known) && !isNewer(known!, record)) return false;
    this.#published = true;
    const version = Math.max(record.version, this.#underOtherName(record)?.version ?? 0) + 1;
    return this.#put({ ...record, version: Math.min(version, MAX_VERSION) });
  }

  left(name: string): void {
    const record = this.#records.get(name);
    if (record?.left === false) this.#put({ ...record, left: true });
  }

  /** Bans `machines`, and lifts all other bans. */
  setBans(machines: readonly RefusedMachine[]): void {
    for (const { name } of this.refused) {
      if (machines.some((each) => each.name === name)) continue;
      this.#bans.set({ name, version: this.#bans.get(name)!.version + 1 });
    }
    for (const { name, key = this.#records.get(name)?.key } of machines) {
      const version = this.#bans.get(name)?.version ?? 0;
      // Skip machines that are already banned, and this machine. Also skip a ban that has reached
      // `MAX_VERSION`, because no later version could lift it.
      if (version % 2 === 1 || version >= MAX_VERSION || name === this.#self) continue;
      this.#bans.set({ name, ...(key !== undefined && { key }), version: version + 1 });
    }
  }

  /**
   * Records that `peer` must be a voter (`true`) or a learner (`false`). `undefined` leaves the
   * choice to the tracker again.
   */
  pin(peer: string, votes: boolean | undefined): void {
    const known = this.#pins.get(peer);
    if (known?.votes === votes || !this.#pins.hasRoomFor(peer)) return;
    const version = Math.min((known?.version ?? 0) + 1, MAX_VERSION);
    this.#pins.set({ name: peer, ...(votes !== undefined && { votes }), version });
  }

  /** Returns the changes since the last call, or `undefined` if there are none. */
  takeChanges(): MemberList | undefined {
    const records = this.#records.takeChanges();
    const bans = this.#bans.takeChanges();
    const pins = this.#pins.takeChanges();
    if (records.length + bans.length + pins.length === 0 && !this.#networkChanged) return undefined;
    this.#networkChanged = false;
    return this.#withNetwork({ cards: records, bans, pins });
  }

  /**
   * Stores a member record. If the list is full, the record of an active machine can evict the
   * record of a machine that has expired or left. Returns `false` if there is no room.
   */
  #put(record: MemberRecord): boolean {
    const renamed = this.#underOtherName(record);
    if (renamed !== undefined) this.#records.delete(renamed.name);
    if (!this.#records.hasRoomFor(record.name)) {
      if (record.left || isExpired(record)) return false;
      const gone = this.#records.all.find(isExpired) ?? this.#records.all.find(({ left }) => left);
      if (gone === undefined) return false;
      this.#records.delete(gone.name);
    }
    this.#records.set(record);
    return true;
  }
}
