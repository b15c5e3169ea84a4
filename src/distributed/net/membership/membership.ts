// Joins a network, admits other machines, and keeps the member list in sync with them.

import type { ActorContext } from "../../../actors/mod.ts";
import { toError } from "../../../actors/mod.ts";
import { sleep } from "../../../actors/clock.ts";
import type { Link, Transport } from "../transport/transport.ts";
import { isRefusal, NetworkError } from "../errors.ts";
import { checkNoCopy, Discovery, explainNoConnection, nextStartupStep } from "./discovery.ts";
import type {
  AbsentMachine,
  ConnectedMachine,
  DialFailure,
  GatewayArgs,
  Place,
  RefusedMachine,
} from "../gateway_api.ts";
import type { Prove } from "./session.ts";
import { bannedError, Handshake, isByOtherMachine, objectionTo } from "./handshake.ts";
import type { Introduction, MessageCodec } from "../messages.ts";
import { RejectionLog } from "./rejection_log.ts";
import type { Connections } from "./connections.ts";
import type { MemberList } from "./roster.ts";
import {
  compareNetworks,
  encodeOwnNetwork,
  needsCreator,
  PROBE,
  proposeNetworkId,
} from "./network_id.ts";
import { EMPTY_MEMBER_LIST, Roster } from "./roster.ts";
import { describeDialFailure, isConnectionRefused } from "../dial_failures.ts";

/** The time for which changes are batched before they are broadcast. */
const BROADCAST_DELAY_MS = 100;
/** The interval at which this machine's member record and addresses are checked. */
const SELF_CHECK_INTERVAL_MS = 2_500;
const ABSENCE_COUNT_INTERVAL_MS = 3_600_000;
/** The interval at which startup reevaluates its progress if no event wakes it earlier. */
const STARTUP_POLL_MS = 500;
/** How long startup waits for pending handshakes after the first handshake has completed. */
const PENDING_HANDSHAKE_WAIT_MS = 3_000;
/** Unknown hosts must not be able to flood the log. */
const MAX_REPORTED_REJECTIONS = 100;

/**
 * Joins the network, accepts other machines, and keeps the member list in sync with them. The
 * gateway actor creates a new instance each time it starts.
 */
export class NetworkMembership {
  readonly #ctx: ActorContext;
  readonly #args: GatewayArgs;
  readonly #connections: Connections;
  readonly #roster: Roster;
  /**
   * For each accepted passphrase, a function that computes the proof that this machine knows the
   * passphrase. The current passphrase is first, followed by the old passphrase until it expires.
   */
  #provers: readonly Prove[];
  readonly #rejections = new RejectionLog();
  #parts:
    | { readonly transport: Transport; readonly codec: MessageCodec; discovery: Discovery }
    | undefined;
  /** Whether a handshake with another machine has completed in this run. */
  #hasCompletedHandshake: boolean;
  #isUnconfirmed: boolean;
  /** The IDs of the networks whose merge has been reported. */
  readonly #mergedNetworks = new Set<string>();
  #hasStarted = false;
  /** Whether this machine has stopped making and accepting connections. */
  #closed = false;
  #selfCheckTimer: Disposable | undefined;
  readonly #startupWakers = new Set<() => void>();
  /** The keys of the machines with which an outgoing handshake is in progress. */
  readonly #dialing = new Set<string>();
  /** The last logged rejection of each machine, by public key. It prevents repeated reports. */
  readonly #reportedProblems = new Map<string, string>();
  #broadcastTimer: Disposable | undefined;
  /** The list of directly connected machines that was last broadcast. */
  #lastBroadcastLinks: string | undefined;
  /** Whether another machine has reported its connections since the last broadcast. */
  #connectivityChanged = false;
  /** The addresses at which this machine was last reachable. */
  #addresses: readonly string[] = [];
  /** When `absentHours` was last counted, on the monotonic clock. */
  #absenceCountedAt = -Infinity;

  constructor(
    ctx: ActorContext,
    args: GatewayArgs,
    connections: Connections,
    prove: (secret: Uint8Array) => Prove,
  ) {
    this.#ctx = ctx;
    this.#args = args;
    this.#connections = connections;
    this.#hasCompletedHandshake = args.settled === true;
    this.#roster = new Roster(
      args.machine,
      args.known ?? EMPTY_MEMBER_LIST,
      args.share !== undefined,
    );
    if (args.network !== undefined) this.#roster.adoptNetworkId(args.network);
    this.#isUnconfirmed = args.unconfirmed !== undefined;
    const { secret, old } = args;
    const left = (old?.until ?? 0) - ctx.clock.wall();
    this.#provers = [secret, ...old !== undefined && left > 0 ? [old.secret] : []].map(prove);
    if (this.#provers.length > 1) ctx.after(left, () => this.#expireOldPassphrase());
  }

  // ------------------------------------------------------------ startup and shutdown

  /**
   * Starts accepting and making connections. Resolves when this machine is in a network.
   *
   * @throws NetworkError
   */
  async open(transport: Transport, codec: MessageCodec): Promise<Place> {
    const connections = this.#connections;
    const discovery = new Discovery(this.#ctx, this.#args.machine, {
      transport,
      roster: this.#roster,
    }, {
      call: (connect) => this.#dial(connect),
      linkTo: (key) => connections.withKey(key)?.session.link,
      relaysTo: (name) =>
        connections.direct.filter(({ sees }) => sees.includes(name))
          .map(({ session }) => session.link),
    }, () => this.#wake());
    this.#parts = { transport, codec, discovery };
    transport.accept(
      (link) =>
        void this.#handshake(link, this.#provers).catch((error) =>
          this.#reportRejection(link, error)
        ),
      (key) => {
        const connection = connections.withKey(key);
        return connection && connections.direct.includes(connection)
          ? connection.session.link
          : undefined;
      },
    );
    if (this.#args.net !== undefined) {
      const answers = (): boolean => this.#roster.network !== undefined && !this.#closed;
      transport.found?.(
        (address) => void discovery.dialDiscovered(address),
        answers,
        (error) => this.#ctx.emit("network.undiscoverable", { why: error.message }),
        () => connections.direct.length,
      );
    }
    discovery.start(this.#args.join);
    try {
      await this.#start(discovery);
    } catch (error) {
      this.#end(false);
      throw error;
    }
    this.#hasStarted = true;
    this.#runSelfCheck();
    this.#broadcast();
    const { key, addresses } = transport;
    this.#ctx.emit("gateway.up", { key, addresses });
    return { key, addresses, network: this.#roster.network! };
  }

  /**
   * Waits until this machine has connected to another machine, or has decided to start alone or to
   * create a network. Throws if it can do none of these.
   */
  async #start(discovery: Discovery): Promise<void> {
    const { clock, signal } = this.#ctx;
    const { net, join, network, founds, waits } = this.#args;
    const otherwise = () => {
      if (network !== undefined && this.#roster.network !== undefined) return "go on";
      if (founds !== undefined) return "found";
      return waits ? "wait" : "fail";
    };
    const begun = clock.now();
    let hasReportedWait = false;
    while (!this.#hasCompletedHandshake) {
      signal.throwIfAborted();
      checkNoCopy(discovery.results);
      const search = {
        ...discovery.results,
        elapsed: clock.now() - begun,
        net,
        otherwise: otherwise(),
      } as const;
      // If a handshake is in progress, wait for its result.
      const step = this.#connections.all.length > 0 ? undefined : nextStartupStep(search);
      const missed = this.#roster.others.map(({ name }) => name);
      if (step === "found") {
        this.#roster.adoptNetworkId(founds!);
        this.#ctx.emit("network.founded", { missed });
      }
      if (step === "found" || step === "go on") return;
      if (step === "wait" && !hasReportedWait) {
        hasReportedWait = true;
        const targets = [...join, ...missed];
        this.#ctx.emit("network.waiting", {
          sought: targets,
          why: explainNoConnection(search).message,
        });
      }
      await sleep(clock, STARTUP_POLL_MS, signal, this.#startupWakers);
    }
    // If this machine is rejoining its network, briefly wait for the remaining handshakes too. Any
    // of them may reveal that a duplicate of this machine is running, and starting anyway could
    // cast votes twice.
    const until = this.#args.network === undefined ? 0 : clock.now() + PENDING_HANDSHAKE_WAIT_MS;
    while (this.#dialing.size > 0 && clock.now() < until && !signal.aborted) {
      await sleep(clock, STARTUP_POLL_MS, signal, this.#startupWakers);
    }
    checkNoCopy(discovery.results);
  }

  /** Tries once to connect to each of the space-separated `addresses`. Returns the last failure. */
  dial(addresses: string): DialFailure | undefined {
    const list = addresses.match(/\S+/g) ?? [];
    for (const each of list) void this.#parts?.discovery.dialDiscovered(each);
    const error = this.#parts?.discovery.lastErrorAt(list);
    if (error === undefined) return undefined;
    // The advice about a command-line flag does not apply to a machine that has announced itself.
    const message = isConnectionRefused(error.cause)
      ? describeDialFailure(list[0]!, error.cause)
      : error.message;
    return { message, isRejection: isRefusal(error) };
  }

  #wake(): void {
    for (const wake of this.#startupWakers) wake();
  }

  /** After a graceful close, the other machines need not wait for this machine to return. */
  async close(isGraceful: boolean): Promise<void> {
    this.#end(isGraceful);
    await this.#parts?.transport.close();
  }

  /** Sends `bye` to all machines, closes their sessions, and stops making connections. */
  #end(isGraceful: boolean): void {
    this.#broadcast();
    this.#closed = true;
    this.#selfCheckTimer?.[Symbol.dispose]();
    this.#parts?.discovery.stop();
    for (const { session } of this.#connections.all) {
      session.send({ k: "bye", done: isGraceful });
      session.end();
    }
  }

  /** Closes the sessions that use the old passphrase. Machines that know the new one reconnect. */
  #expireOldPassphrase(): void {
    const [present] = this.#provers;
    this.#provers = [present!];
    for (const { session } of this.#connections.all) {
      if (session.proved === present) continue;
      session.end(new Error("the old passphrase has expired"));
    }
  }

  // ------------------------------------------------------------ handshakes

  /**
   * Dials a machine, and tries each accepted passphrase in turn.
   *
   * @throws NetworkError
   */
  async #dial(connect: () => Promise<Link>): Promise<void> {
    for (let index = 0;; index++) {
      const link = await connect();
      try {
        return await this.#handshakeOutgoing(link, this.#provers.slice(index, index + 1));
      } catch (error) {
        const wrong = error instanceof NetworkError && error.problem === "passphrase";
        if (wrong && index + 1 < this.#provers.length) continue;
        this.#reportRejection(link, error);
        throw error;
      }
    }
  }

  /** Closes the link instead if it is redundant or the other machine is banned. */
  async #handshakeOutgoing(link: Link, proves: readonly Prove[]): Promise<void> {
    const { other, through } = link;
    const existing = this.#connections.withKey(other)?.session.link;
    // A machine may be dialed at several addresses at once. Use only one link, so that both ends
    // keep the same link.
    const isRedundant = this.#dialing.has(other) ||
      (existing !== undefined && (existing.through === undefined || through !== undefined));
    if (isRedundant || proves.length === 0 || this.#roster.isBanned({ key: other })) {
      link.close();
      if (!isRedundant) {
        throw new NetworkError("unreachable", `${link.address} is banned on this machine`);
      }
      return;
    }
    this.#dialing.add(other);
    await this.#handshake(link, proves).finally(() => this.#dialing.delete(other));
  }

  /**
   * Performs the handshake on `link`. Resolves when the other machine is admitted and its actors
   * have proxies.
   *
   * @throws NetworkError
   */
  async #handshake(link: Link, proves: readonly Prove[]): Promise<void> {
    if (this.#closed) {
      link.close();
      throw new NetworkError("unreachable", "This machine no longer accepts connections");
    }
    const { codec } = this.#parts!;
    const handshake: Handshake = new Handshake(link, this.#ctx.clock, codec, proves, (why) => {
      const connection = this.#connections.sessionEnded(handshake.session, why);
      if (connection !== undefined) this.#lost(connection.remote.name, connection.left);
      if (connection !== undefined && isRefusal(why)) this.#reportRejection(link, why);
    });
    try {
      await this.#admit(handshake);
    } catch (error) {
      handshake.session.end(toError(error));
      throw error;
    }
    this.#hasCompletedHandshake = true;
    this.#wake();
  }

  /** Runs the steps of the handshake. Throws if either machine rejects the other. */
  async #admit(handshake: Handshake): Promise<void> {
    const { session } = handshake;
    const { link } = session;
    const { machine } = this.#args;
    await handshake.authenticated();
    // Reject a banned key before sending the introduction, so that the banned machine learns
    // nothing about this machine.
    const ban = this.#roster.refused.find(({ key }) => key === link.other);
    if (ban !== undefined) throw handshake.refuse(bannedError(machine, ban.name));
    const own = this.#connections.introduce(session, this.#introduction());
    const remote = await handshake.next("machine");
    const objection = objectionTo(
      remote,
      link,
      own,
      this.#roster.refused,
      this.#roster.record(remote.name),
    );
    if (objection !== undefined) throw handshake.refuse(objection);
    if (this.#isUnconfirmed) await this.#confirmNetwork(handshake, remote);
    const connection = await this.#connections.register(handshake, remote);
    // A machine without a network offers its voters at once, because it may have to create one.
    const isNewcomer = this.#roster.network === undefined;
    if (isNewcomer) this.#publishOwnRecord();
    session.send({ k: "welcome", known: this.#roster.forNewcomer(this.#connections.names) });
    const { known } = await handshake.next("welcome");
    handshake.check();
    if (this.#closed) {
      throw new NetworkError("unreachable", `${machine} left the network during the handshake`);
    }
    if (isNewcomer && needsCreator(known.network)) {
      const ownId = this.#args.founds ?? proposeNetworkId(link.self, own.life, this.roster);
      this.#roster.adoptNetworkId(ownId);
      this.#roster.adoptNetworkId(
        known.network ?? proposeNetworkId(link.other, remote.life, known),
      );
    }
    this.#reportedProblems.delete(link.other);
    // Add a placeholder entry for the other machine to the member list, until that machine sends
    // its real entry. Without the placeholder, this machine would still appear to be the only
    // member.
    const { name, addresses } = remote;
    const record = { name, key: link.other, addresses };
    const isNew = this.#roster.record(name)?.key !== link.other;
    this.#mergeRoster(
      { ...known, cards: [{ ...record, version: 0, left: false }, ...known.cards] },
      true,
    );
    this.#publishOwnRecord();
    // Have the member list saved immediately, so that this machine can reconnect to the new member
    // after a crash.
    if (isNew) this.#emitRoster();
    handshake.check();
    this.#lastBroadcastLinks = undefined;
    await this.#connections.welcome(connection, handshake, {
      known: (known) => this.#mergeRoster(known, false),
      sees: (names) => {
        for (const each of names) void this.#parts?.discovery.connectViaRelay(each);
        this.#connectivityChanged = true;
        this.#scheduleBroadcast();
      },
    });
  }

  /**
   * Compares the network IDs before the member list is sent. If the machine `name` is in another
   * network, a starting machine joins that network, and a running machine rejects it.
   */
  async #confirmNetwork(handshake: Handshake, { name, addresses }: Introduction): Promise<void> {
    const { machine, founds, settled, join, unconfirmed } = this.#args;
    const own = { id: this.#roster.network, isFounder: founds !== undefined };
    const network = encodeOwnNetwork(own);
    handshake.session.send({ k: "known", known: { ...EMPTY_MEMBER_LIST, network } });
    const verdict = compareNetworks({
      ...own,
      received: (await handshake.peek("known", "welcome")).known.network,
      isStarting: !this.#hasStarted && !settled,
      isTrusted: unconfirmed === "unknown" || addresses.some((each) => join.includes(each)),
    });
    if (verdict === "postpone") throw new NetworkError("silent", `${machine} is still starting`);
    if (verdict === "unconfirmed") return;
    if (verdict !== "reject") {
      if (verdict === "switch" && this.#isUnconfirmed) this.#roster.clear();
      this.#isUnconfirmed = false;
      return this.#emitRoster();
    }
    const why =
      `${machine} continues a network that may have another passphrase, and ${name} is not a member. ` +
      `To join the network of ${name}, restart ${machine}. To keep the network, pass its last passphrase as the old passphrase`;
    throw handshake.refuse(new NetworkError("other_network", why));
  }

  #introduction(): Omit<Introduction, "offers" | "news"> {
    const { machine: name, terms, life, requireUnusedName } = this.#args;
    return {
      k: "machine",
      name,
      terms,
      ...(life !== undefined && { life }),
      addresses: this.#parts!.transport.addresses,
      settled: this.#hasCompletedHandshake,
      // Only during startup, ask to be rejected if this machine's name is already in use, because
      // the user can then still choose another name. A later rejection would keep a running machine
      // out of the network until its next start.
      ...(requireUnusedName && !this.#hasCompletedHandshake && !this.#hasStarted &&
        { requireUnusedName }),
    };
  }

  /** Emits an event for a rejected connection, without repeating the same problem for a machine. */
  #reportRejection({ other, dialed, address }: Link, why: unknown): void {
    if (!isRefusal(why) || this.#closed) return;
    if (!dialed && why.problem === "passphrase") {
      const skipped = this.#rejections.admit(other, this.#ctx.clock.now());
      if (skipped !== undefined) this.#ctx.emit("network.rejected", { address, skipped });
      return;
    }
    // Do not report rejections during startup, or protocol errors on incoming connections. Any
    // unrelated program may connect to the port.
    if (!this.#hasStarted || (!dialed && why.problem === "protocol")) return;
    if (
      this.#reportedProblems.get(other) !== why.problem &&
      this.#reportedProblems.size < MAX_REPORTED_REJECTIONS
    ) {
      this.#reportedProblems.set(other, why.problem);
      this.#ctx.emit("network.apart", { problem: why.problem, why: why.message });
    }
    // Another process runs with this machine's key. Leave the network, because two machines with
    // the same vote records must not both vote.
    if (why.problem === "copy" && isByOtherMachine(why)) this.#end(false);
  }

  #lost(name: string, left: boolean): void {
    if (left) this.#roster.left(name);
    void this.#parts?.discovery.connectViaRelay(name);
    this.#scheduleBroadcast();
  }

  // ------------------------------------------------------------ member list

  get roster(): MemberList {
    return this.#roster.all;
  }

  merge(known: MemberList): void {
    this.#mergeRoster(known, true);
  }

  get connected(): ConnectedMachine[] {
    return this.#connections.machines.map((machine) =>
      this.#connections.withKey(machine.key)?.session.proved === this.#provers[0]
        ? machine
        : { ...machine, oldPassphrase: true }
    );
  }

  /** Makes `peer` a voter (`true`) or a learner (`false`) on all machines, or clears the pin. */
  pin(peer: string, votes: boolean | undefined): void {
    this.#roster.pin(peer, votes);
    this.#broadcast();
  }

  /** The members that are not connected and have not left gracefully. */
  get absent(): AbsentMachine[] {
    const here = this.#connections.machines.map(({ name }) => name);
    return this.#roster.others
      .filter(({ name, left }) => !left && !here.includes(name))
      .map(({ name, key, addresses }) => {
        const error = this.#parts?.discovery.lastErrorFor(name);
        if (error === undefined) return { name, key, addresses };
        // Any program that has taken over the machine's port can cause a protocol error.
        const isRejection = isRefusal(error) && error.problem !== "protocol";
        return { name, key, addresses, why: error.message, ...(isRejection && { isRejection }) };
      });
  }

  /** Replaces the ban list on all machines with `machines`, and disconnects the banned machines. */
  refuse(machines: readonly RefusedMachine[]): void {
    this.#roster.setBans(machines);
    this.#mergeRoster(EMPTY_MEMBER_LIST, false);
    this.#broadcast();
  }

  /** Also dials new members, at once if `isFromHandshake`, and disconnects banned machines. */
  #mergeRoster(received: MemberList, isFromHandshake: boolean): void {
    const roster = this.#roster;
    if (received.network !== undefined) this.#reportMerge(received.network);
    const records = roster.merge(received);
    // Normally only new or changed members are dialed. If the bans may have changed, dial all
    // members, because a banned machine may be allowed again.
    const targets = received === EMPTY_MEMBER_LIST || received.bans.length > 0
      ? roster.others
      : records;
    this.#parts?.discovery.membersChanged(targets, isFromHandshake);
    const { refused } = roster;
    for (const connection of this.#connections.all) {
      const { remote: { name }, session: { link: { other } } } = connection;
      connection.addresses = records.find(({ key }) => key === other)?.addresses ??
        connection.addresses;
      const ban = refused.find((each) => each.name === name || each.key === other);
      if (ban === undefined) continue;
      this.#connections.dismiss(connection, bannedError(this.#args.machine, name), "it was banned");
    }
    this.#scheduleBroadcast();
  }

  /** Reports once that the network `id` has met this network, here and on all other machines. */
  #reportMerge(id: string): void {
    const [network, other] = [id, this.#roster.network ?? id].sort() as [string, string];
    const isMember = this.#hasStarted || this.#args.network !== undefined;
    if (
      network === other || other.startsWith(PROBE) || !isMember || this.#mergedNetworks.has(other)
    ) return;
    this.#mergedNetworks.add(other);
    this.#ctx.emit("network.merged", { network, other });
    for (const { session } of this.#connections.direct) {
      session.send({ k: "known", known: { ...EMPTY_MEMBER_LIST, network: other } });
    }
  }

  /**
   * Republishes this machine's entry in the member list and checks its addresses. Runs immediately
   * and then periodically.
   *
   * A wrong entry is corrected on this timer and not as soon as it arrives. Otherwise two machines
   * with the same name would flood the network by overwriting each other's entry.
   */
  #runSelfCheck(): void {
    this.#publishOwnRecord();
    this.#checkAddresses();
    this.#countAbsence();
    this.#roster.forgetAbsent(this.#connections.names, this.#ctx.clock.now());
    this.#selfCheckTimer = this.#ctx.clock.setTimeout(
      () => this.#closed || this.#runSelfCheck(),
      SELF_CHECK_INTERVAL_MS,
    );
  }

  #countAbsence(): void {
    const now = this.#ctx.clock.now();
    if (now < this.#absenceCountedAt + ABSENCE_COUNT_INTERVAL_MS) return;
    this.#absenceCountedAt = now;
    this.#roster.countAbsentHour(this.#connections.machines.map(({ name }) => name));
    this.#scheduleBroadcast();
  }

  #checkAddresses(): void {
    const lost = this.#addresses;
    this.#addresses = this.#parts!.transport.addresses;
    if (lost.length > 0 && this.#addresses.length === 0) {
      this.#ctx.emit("network.unreachable", { addresses: lost });
    }
  }

  #publishOwnRecord(): void {
    const { key, addresses } = this.#parts!.transport;
    if (this.#roster.publish({ key, addresses, ...this.#args.candidacy })) {
      this.#scheduleBroadcast();
    }
  }

  #scheduleBroadcast(): void {
    this.#broadcastTimer ??= this.#ctx.clock.setTimeout(
      () => this.#broadcast(),
      BROADCAST_DELAY_MS,
    );
  }

  /** Sends changes of the member list and connections to all machines and to the local cluster. */
  #broadcast(): void {
    this.#broadcastTimer?.[Symbol.dispose]();
    this.#broadcastTimer = undefined;
    if (this.#closed) return;
    const known = this.#roster.takeChanges();
    const names = this.#connections.direct.map(({ remote }) => remote.name);
    const sees = `${names}` !== this.#lastBroadcastLinks;
    this.#lastBroadcastLinks = `${names}`;
    for (const { session } of this.#connections.all) {
      if (known !== undefined) session.send({ k: "known", known });
      if (sees) session.send({ k: "sees", names });
    }
    if (sees || this.#connectivityChanged) {
      this.#ctx.emit("network.sight", { sight: this.#connections.connectivity });
    }
    this.#connectivityChanged = false;
    if (known !== undefined) this.#emitRoster();
  }

  /** Emits the member list, so that the cluster saves it. */
  #emitRoster(): void {
    const [known, port] = [this.#roster.all, this.#parts?.transport.port];
    this.#ctx.emit("network.known", { known, port, confirmed: !this.#isUnconfirmed });
  }
}
