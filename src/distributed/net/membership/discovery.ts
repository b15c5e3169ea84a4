// Discovers and reconnects to the other machines, and decides whether a starting machine continues,
// waits or creates a network.

import { sleep } from "../../../actors/clock.ts";
import { type ActorContext, toError } from "../../../actors/mod.ts";
import type { Link, Transport } from "../transport/transport.ts";
import { isRefusal, NetworkError } from "../errors.ts";
import type { MemberRecord, Roster } from "./roster.ts";

/** The bounds of the delay between connection attempts. The delay doubles after each failure. */
const RETRY_DELAY_MS = { min: 100, max: 5_000 };
/** How much earlier the first `join` address is tried than the other addresses. */
const FIRST_ADDRESS_LEAD_MS = 250;
/** The delay before dialing a machine that has just joined, which usually dials first. */
const NEWCOMER_GRACE_MS = 1_000;
/** After `after` milliseconds of absence, a machine is retried every `retry` milliseconds. */
const LONG_ABSENCE_MS = { after: 3_600_000, retry: 300_000 };
/**
 * How long to wait for a direct connection before using a relay. Of the two machines, the one whose
 * name sorts later waits twice as long, so that they do not both dial at once.
 */
const RELAY_DELAY_MS = 3_000;
/** Limits concurrent dials, because any host on the LAN can announce any number of addresses. */
const MAX_DISCOVERED_DIALS = 32;
/** The number of discovered addresses whose latest error is kept. */
const MAX_DIAL_ERRORS = 256;
/** How long an attempt may be unanswered before that counts as the address's error. */
const SILENT_DIAL_MS = 3_000;

/** The interval at which the host names in `join` are resolved again. */
const RESOLVE_INTERVAL_MS = 10_000;

interface ConnectionAccess {
  /**
   * Opens a link with `connect` and performs the handshake. Resolves when both machines are
   * admitted.
   *
   * @throws NetworkError
   */
  call(connect: () => Promise<Link>): Promise<void>;
  linkTo(key: string | undefined): Link | undefined;
  /** Returns the direct links to the machines that can relay to the machine `name`. */
  relaysTo(name: string): readonly Link[];
}

/** A machine from the `join` option or the member list, with the state of its retries. */
interface DialTarget {
  /** Returns undefined if the target should no longer be dialed. */
  locate(): { readonly key: string | undefined; readonly addresses: readonly string[] } | undefined;
  /** Whether to keep the short retry interval, even after a long absence. */
  isExpected(): boolean;
  /** The delay before the next attempt, in milliseconds. */
  wait: number;
  /** The time since which the target has been unreachable. */
  since: number;
  /** Callbacks that wake the retry loop while it sleeps before the next connection attempt. */
  readonly sleepers: Set<() => void>;
  error?: NetworkError | undefined;
}

/**
 * Connects to the other machines of a network, and reconnects after a connection is lost. Uses a
 * relay if no direct connection is possible.
 */
export class Discovery {
  readonly #ctx: ActorContext;
  readonly #self: string;
  readonly #transport: Transport;
  readonly #roster: Roster;
  readonly #connections: ConnectionAccess;
  readonly #onAttempt: () => void;
  readonly #joinTargets: DialTarget[] = [];
  /** The dial targets for the member list, by machine name. */
  readonly #memberTargets = new Map<string, DialTarget>();
  readonly #relayAttempts = new Set<string>();
  /** The discovered addresses that are being tried or were tried a moment ago. */
  readonly #discovered = new Set<string>();
  /** The errors of discovered addresses, oldest first, each with the time from which it applies. */
  readonly #dialErrors = new Map<string, { readonly error: NetworkError; readonly from: number }>();
  #discoveredRejection: NetworkError | undefined;
  readonly #stopped = new AbortController();

  /** `onAttempt` is called after each connection attempt. */
  constructor(
    ctx: ActorContext,
    self: string,
    { transport, roster }: { readonly transport: Transport; readonly roster: Roster },
    connections: ConnectionAccess,
    onAttempt: () => void,
  ) {
    this.#ctx = ctx;
    this.#self = self;
    this.#transport = transport;
    this.#roster = roster;
    this.#connections = connections;
    this.#onAttempt = onAttempt;
  }

  start(join: readonly string[]): void {
    for (const address of new Set(join)) {
      if (this.#transport.addresses.includes(address)) continue;
      // Remember the key of the machine that answers at this address, to detect that it is already
      // connected. The member list cannot always supply the key, such as if the address is a host
      // name.
      let knownKey: string | undefined;
      const where = () => ({ key: knownKey ?? this.#keyAt(address), addresses: [address] });
      // An address that the user specified keeps the short retry interval, however long it is
      // unreachable.
      const target = this.#createTarget(
        where,
        () => true,
        this.#joinTargets.length === 0 ? 0 : FIRST_ADDRESS_LEAD_MS,
      );
      this.#joinTargets.push(target);
      void this.#maintainConnection(target, (key) => knownKey = key);
      void this.#followHostName(address);
    }
    for (const { name } of this.#roster.others) this.#startDialing(name, 0);
  }

  /**
   * Keeps dialing every unconnected address that the host name in `named` resolves to. One name can
   * stand for many machines, which may have formed separate networks so far.
   */
  async #followHostName(named: string): Promise<void> {
    const { signal } = this.#stopped;
    /** The addresses that are being dialed, or that have led to an open link. */
    const inUse = new Set<string>();
    const connect = async (address: string): Promise<void> => {
      let key: string | undefined;
      inUse.add(address);
      await this.#dial(address, (other) => key = other);
      await this.#direct(key)?.closed;
      inUse.delete(address);
    };
    const resolve = () => this.#transport.resolve(named).catch((): string[] => []);
    if ((await resolve()).includes(named)) return;
    // Let the `join` target dial first, because startup needs its result.
    await sleep(this.#ctx.clock, NEWCOMER_GRACE_MS, signal);
    while (!signal.aborted) {
      for (const address of await resolve()) {
        if (!inUse.has(address) && !this.#isReached(address)) void connect(address);
      }
      await sleep(this.#ctx.clock, RESOLVE_INTERVAL_MS, signal);
    }
  }

  /** Returns whether `address` belongs to this machine or to a directly connected machine. */
  #isReached(address: string): boolean {
    return this.#direct(this.#keyAt(address)) !== undefined ||
      this.#transport.addresses.includes(address);
  }

  stop(): void {
    this.#stopped.abort();
  }

  /** The latest attempt's result for each `join` address and each machine in the member list. */
  get results(): Pick<StartupSearch, "named" | "remembered" | "discovered"> {
    const errors = (all: Iterable<DialTarget>) => [...all].map(({ error: why }) => why);
    const remembered = errors(this.#memberTargets.values());
    return { named: errors(this.#joinTargets), remembered, discovered: this.#discoveredRejection };
  }

  lastErrorFor(name: string): NetworkError | undefined {
    return this.#memberTargets.get(name)?.error;
  }

  /** Dials new or changed members. If this machine `hasJustJoined`, it connects without delay. */
  membersChanged(records: readonly MemberRecord[], hasJustJoined: boolean): void {
    for (const { name } of records) {
      this.#startDialing(name, hasJustJoined ? RETRY_DELAY_MS.min : NEWCOMER_GRACE_MS);
    }
  }

  /** Tries to connect to an address that was found on the local network or in a lease store. */
  async dialDiscovered(address: string): Promise<void> {
    if (this.#isReached(address)) return this.#recordDial(address, undefined);
    if (this.#discovered.has(address) || this.#discovered.size >= MAX_DISCOVERED_DIALS) return;
    this.#discovered.add(address);
    if (!this.#dialErrors.has(address)) {
      const silence = `Cannot reach ${address}: no response. Check the address and the firewall`;
      this.#recordDial(address, unreachableError(silence), SILENT_DIAL_MS);
    }
    const why = await this.#dial(address, () => {});
    this.#recordDial(address, why);
    if (isRefusal(why)) this.#discoveredRejection = why;
    this.#onAttempt();
    await sleep(
      this.#ctx.clock,
      isRefusal(why) ? RETRY_DELAY_MS.max : NEWCOMER_GRACE_MS,
      this.#stopped.signal,
    );
    this.#discovered.delete(address);
  }

  /** Returns why the machine with the discovered `addresses` is not connected, if that is known. */
  lastErrorAt(addresses: readonly string[]): NetworkError | undefined {
    if (addresses.some((each) => this.#connections.linkTo(this.#keyAt(each)))) return undefined;
    const errors = addresses.map((address) => {
      const { error, from = Infinity } = this.#dialErrors.get(address) ?? {};
      return from <= this.#ctx.clock.now() ? error : undefined;
    });
    return errors.find(isRefusal) ?? (errors.includes(undefined) ? undefined : errors[0]);
  }

  #recordDial(address: string, error: NetworkError | undefined, delayMs: number = 0): void {
    const errors = this.#dialErrors;
    errors.delete(address);
    if (error !== undefined) errors.set(address, { error, from: this.#ctx.clock.now() + delayMs });
    if (errors.size > MAX_DIAL_ERRORS) errors.delete(errors.keys().next().value!);
  }

  /** Keeps trying until the machine `name` is connected or no relay is left. */
  async connectViaRelay(name: string): Promise<void> {
    if (this.#relayAttempts.has(name) || this.#relaysFor(name).length === 0) return;
    this.#relayAttempts.add(name);
    const { clock, random } = this.#ctx;
    const { signal } = this.#stopped;
    while (!signal.aborted) {
      await sleep(clock, this.#self < name ? RELAY_DELAY_MS : 2 * RELAY_DELAY_MS, signal);
      const relays = this.#relaysFor(name);
      if (relays.length === 0) break;
      const [between, { key }] = [relays[random.below(relays.length)]!, this.#roster.record(name)!];
      await this.#call(() => this.#transport.connectThrough(between, key, signal));
    }
    this.#relayAttempts.delete(name);
  }

  /** Empty if `name` is connected, banned or unknown. */
  #relaysFor(name: string): readonly Link[] {
    const record = this.#other(name);
    if (record === undefined || this.#connections.linkTo(record.key) !== undefined) return [];
    return this.#connections.relaysTo(name);
  }

  /** Returns undefined if the machine `name` is unknown, banned or this machine. */
  #other(name: string): MemberRecord | undefined {
    const record = name === this.#self ? undefined : this.#roster.record(name);
    return record === undefined || this.#roster.isBanned(record) ? undefined : record;
  }

  /**
   * Returns the public key of the member that advertises `address`, if any. Prefers a connected
   * member, because a new process may have taken over the address of a departed one.
   */
  #keyAt(address: string): string | undefined {
    const keys = this.#roster.others.filter(({ addresses }) => addresses.includes(address))
      .map(({ key }) => key);
    return keys.find((key) => this.#direct(key) !== undefined) ?? keys[0];
  }

  /** Returns undefined if there is no link or the link is relayed. */
  #direct(key: string | undefined): Link | undefined {
    const link = this.#connections.linkTo(key);
    return link?.through === undefined ? link : undefined;
  }

  /** The target is first dialed after `wait` milliseconds. */
  #createTarget(
    where: DialTarget["locate"],
    isExpected: DialTarget["isExpected"],
    wait: number,
  ): DialTarget {
    return { locate: where, isExpected, wait, since: this.#ctx.clock.now(), sleepers: new Set() };
  }

  /** Starts or reschedules the attempts to reach `name`, beginning in `wait` milliseconds. */
  #startDialing(name: string, wait: number): void {
    const known = this.#memberTargets.get(name);
    if (known !== undefined) {
      [known.wait, known.since] = [wait, this.#ctx.clock.now()];
      for (const wake of known.sleepers) wake();
    } else if (this.#other(name) !== undefined) {
      const isSeen = (): boolean => this.#connections.relaysTo(name).length > 0;
      const target = this.#createTarget(() => this.#other(name), isSeen, wait);
      this.#memberTargets.set(name, target);
      void this.#maintainConnection(target, () => {}).then(() => this.#memberTargets.delete(name));
    }
    void this.connectViaRelay(name);
  }

  /** Keeps a direct connection, with backoff. `onKey` gets the key of the machine that responds. */
  async #maintainConnection(target: DialTarget, onKey: (key: string) => void): Promise<void> {
    const { clock, random } = this.#ctx;
    const { signal } = this.#stopped;
    for (let where = target.locate(); where && !signal.aborted; where = target.locate()) {
      const link = this.#direct(where.key);
      if (link !== undefined) {
        await link.closed;
        [target.wait, target.since] = [RETRY_DELAY_MS.min, clock.now()];
        continue;
      }
      const due = clock.now() + target.wait * (0.5 + random.next());
      if (target.wait > 0) await sleep(clock, due - clock.now(), signal, target.sleepers);
      // Skip this connection attempt in two cases:
      // - The sleep ended early. That happens when an update of the member list sets a new delay.
      // - A direct link already exists, because the other machine connected during the sleep.
      if (clock.now() < due - 1 || this.#direct(target.locate()?.key) !== undefined) continue;
      const often = target.isExpected() || clock.now() < target.since + LONG_ABSENCE_MS.after;
      target.wait = often
        ? Math.min(Math.max(2 * target.wait, RETRY_DELAY_MS.min), RETRY_DELAY_MS.max)
        : LONG_ABSENCE_MS.retry;
      await this.#dialTarget(target, onKey);
    }
  }

  /** Dials all addresses at once, and records the most relevant error in `target.error`. */
  async #dialTarget(target: DialTarget, onKey: (key: string) => void): Promise<void> {
    const { key, addresses = [] } = target.locate() ?? {};
    const errors = await Promise.all(addresses.map(async (address) => {
      let other: string | undefined;
      const why = await this.#dial(address, (key) => {
        other = key;
        onKey(key);
      });
      // Check whether a different machine than expected answered at this address. If so, its
      // rejection says nothing about the machine that was being dialed.
      const isStranger = other !== undefined && other !== key &&
        !this.#joinTargets.includes(target);
      // If an unexpected machine answered, discard its reply and treat the address as unreachable.
      // Keep only a `copy` error, which reports that another process runs with this machine's key.
      const isRelevant = !isStranger || why?.problem === "copy";
      return isRelevant
        ? why
        : unreachableError(`a different machine now has the address ${address}`);
    }));
    target.error = errors.find(isRefusal) ??
      (errors.includes(undefined)
        ? undefined
        : errors[0] ?? unreachableError("the machine has no known address"));
    this.#onAttempt();
  }

  /** Returns the error, or undefined on success. */
  #dial(address: string, onKey: (key: string) => void): Promise<NetworkError | undefined> {
    return this.#call(async () => {
      const link = await this.#transport.connect(address, this.#stopped.signal);
      onKey(link.other);
      return link;
    });
  }

  /** Connects and performs the handshake, unless discovery has stopped. Returns any error. */
  async #call(connect: () => Promise<Link>): Promise<NetworkError | undefined> {
    try {
      if (!this.#stopped.signal.aborted) await this.#connections.call(connect);
    } catch (error) {
      return error instanceof NetworkError ? error : unreachableError(toError(error).message);
    }
  }
}

function unreachableError(why: string): NetworkError {
  return new NetworkError("unreachable", why);
}

// Side-effect-free functions that decide whether a starting machine waits, fails or starts alone
// while it has no connection yet.

/** How long a new machine waits for replies at startup, before it proceeds without them. */
const NEWCOMER_SEARCH_MS = 10_000;
/**
 * How long a machine that is already a member tries to reach the other machines at startup before
 * it starts alone. If a duplicate of this machine is running, the other machines can report that
 * during this time.
 */
const MEMBER_SEARCH_MS = 3_000;
/**
 * A starting machine waits at least `least` milliseconds for replies from the local network. Unless
 * it is configured to wait, it gives up after `most` milliseconds.
 */
const LAN_SEARCH_MS = { least: 3_000, most: 15_000 };

/** The error of the latest connection attempt, or undefined while the first attempt is pending. */
type AttemptResult = NetworkError | undefined;

interface StartupSearch {
  /** The milliseconds since the search began. */
  readonly elapsed: number;
  /**
   * What to do if no machine responds: start alone (`go on`), create a new network (`found`), keep
   * waiting (`wait`), or fail the startup (`fail`).
   */
  readonly otherwise: "go on" | "found" | "wait" | "fail";
  /** The result for each address in the `join` option. */
  readonly named: readonly AttemptResult[];
  /** The result for each machine in the saved member list. */
  readonly remembered: readonly AttemptResult[];
  /** The network name for local discovery, if discovery is enabled. */
  readonly net: string | undefined;
  /** The latest rejection by a machine that was discovered on the local network. */
  readonly discovered: AttemptResult;
}

/**
 * Decides how a starting machine proceeds. Returns undefined while replies may still arrive.
 *
 * @throws NetworkError if startup must fail
 */
export function nextStartupStep(search: StartupSearch): "go on" | "found" | "wait" | undefined {
  const { elapsed, otherwise, named, remembered, net, discovered } = search;
  const alone = otherwise === "go on" || otherwise === "found";
  if (alone && named.length + remembered.length === 0) return otherwise;
  const answered = ![...named, ...remembered].includes(undefined) &&
    (net === undefined || elapsed >= LAN_SEARCH_MS.least);
  if (!answered && elapsed < (otherwise === "go on" ? MEMBER_SEARCH_MS : NEWCOMER_SEARCH_MS)) {
    return undefined;
  }
  // Collect the connection results in which a rejection makes startup fail. For a new machine,
  // these are the results from the machines that it tries to join. For an existing member (`go
  // on`), there are none, because the rejecting machine may itself be misconfigured or banned.
  const decisiveResults = otherwise === "go on" ? [] : [...named, ...alone ? [] : [discovered]];
  const refusal = decisiveResults.find(isRefusal);
  if (refusal !== undefined) throw refusal;
  if (otherwise !== "fail") return otherwise;
  if (named.includes(undefined)) return undefined;
  if (named.length === 0 && elapsed < LAN_SEARCH_MS.most) return undefined;
  throw explainNoConnection(search);
}

/** @throws NetworkError if a machine reports that another process runs with this machine's key */
export function checkNoCopy(
  { named, remembered, discovered }: Pick<StartupSearch, "named" | "remembered" | "discovered">,
): void {
  const copy = [...named, ...remembered, discovered].find((why) => why?.problem === "copy");
  if (copy !== undefined) throw copy;
}

/** An error from a machine that responded takes precedence over an unreachable address. */
export function explainNoConnection(
  { named, net }: Pick<StartupSearch, "named" | "net">,
): NetworkError {
  const answer = named.find((why) => why !== undefined && why.problem !== "unreachable");
  const why = named.length > 0 || net === undefined
    ? "No machine has responded yet"
    : `No machine of "${net}" was found on the local network. Create the network with ` +
      "--net and --listen. If multicast is unavailable, use --join with an address";
  return answer ?? named.findLast(Boolean) ?? new NetworkError("unreachable", why);
}
