// The actor that votes for one machine of a singleton. It has its own thread, so that the program's
// actors cannot delay heartbeats.

import { INTERNAL_ACTORS } from "../../actors/cell/internal_actors.ts";
import { type Lease, leaseHolds } from "../../actors/lease.ts";
import {
  actor,
  type ActorContext,
  type ActorDefinition,
  type ActorRef,
  type AnyRef,
  isAbnormal,
  type RegistryEvent,
} from "../../actors/mod.ts";
import { internalsOf } from "../../actors/node/context_impl.ts";
import { type Config, firstRecord, type Profile, PROFILES } from "../election/mod.ts";
import {
  formatSingletonName,
  parseSingletonName,
  SINGLETON_PREFIX,
} from "../net/singleton_names.ts";
import { ElectorateError } from "../voter/errors.ts";
import { peerOf, Voter } from "../voter/mod.ts";
import { nextAdmissionStep, nextReplacement, type VoterStatus } from "./admission.ts";
import { LeaseKeeper } from "./lease_keeper.ts";
import type { CandidateProtocol, MemberProtocol } from "./member.ts";
import type { InstanceLimits } from "./spec.ts";
import { type OpenRecord, openRecord, storeVoterSet } from "./vote_record.ts";
import { emitWarning, LeaderlessTimer } from "./warnings.ts";
import { CHECK_INTERVAL_MS, InstanceWatchdog } from "./watchdog.ts";

/** How long a stopping leader waits for the other voters to receive its resignation. */
const RESIGN_TIMEOUT_MS = 250;

/**
 * The interval at which a stopping follower asks whether the leader is stopping too. The first
 * interval allows for stop signals that arrive at slightly different times.
 */
const LEADER_POLL_INTERVAL_MS = 250;
const LEADER_POLL_TIMEOUT_MS = 1_000;

interface VoterArgs extends InstanceLimits {
  readonly name: string;
  /** The names of the voting machines, sorted. */
  readonly voters: readonly string[];
  readonly profile: Profile;
  readonly machine: string;
  /** The absolute path of this voter's own folder. */
  readonly folder: string;
  readonly isSimulated: boolean;
  readonly member: ActorRef<MemberProtocol>;
}

/**
 * The state that a voter sends to the other voters. Unlike {@linkcode VoterStatus}, it has the
 * voter set's version as well as its members (`config`). A voter that lost its stored state needs
 * both to restore the set.
 */
interface StatusMessage {
  readonly id: string;
  readonly config: Config;
  readonly started: boolean;
}

/** The methods that a voter's member and the other voters call. */
export type VoterProtocol = CandidateProtocol & {
  /** Resolves when the leader no longer needs this vote to finish stopping, or after `limitMs`. */
  outlastLeader(limitMs: number): Promise<void>;
  /** Whether this voter holds the lease only until its instance has stopped. */
  isRetiring(): boolean;
  elect(from: string, message: unknown): void;
  status(status: StatusMessage): Promise<void>;
  /** Replies after all earlier messages from the caller have been handled. */
  flush(): void;
};

/** The actor that takes part in a singleton's leader election on behalf of one machine. */
export const singletonVoter: ActorDefinition<VoterArgs, VoterProtocol> = actor(
  async (ctx: ActorContext, args: VoterArgs): Promise<VoterProtocol> => {
    INTERNAL_ACTORS.set(internalsOf(ctx).cell, true);
    const lock = args.isSimulated ? undefined : await lockFolder(ctx, args.folder);
    try {
      const record = await openRecord(ctx, args.folder, args.machine, args.voters);
      const voter = new SingletonVoter(ctx, args, record);
      await voter.start();
      ctx.onTerminate(async (reason) => {
        using _lock = lock;
        await voter.stop(!isAbnormal(reason));
      });
      return {
        elect: (from, message) => voter.receive(from, message),
        status: (status) => voter.receiveStatus(status),
        flush() {},
        stand: () => voter.stand(),
        abstain: () => voter.abstain(),
        resign: (epoch) => voter.resign(epoch),
        outlastLeader: (limitMs) => voter.outlastLeader(limitMs),
        isRetiring: () => voter.isRetiring,
      };
    } catch (error) {
      lock?.[Symbol.dispose]();
      throw error;
    }
  },
  { interleaving: ["outlastLeader"] },
);

/** Two processes that shared a vote record could vote twice in one epoch. */
async function lockFolder({ disk }: ActorContext, folder: string): Promise<Disposable> {
  const { lockRun } = await import("../../actors/runtime/threads/disk/folder_lock.ts");
  await disk.makeDirectory(folder);
  return lockRun(folder);
}

class SingletonVoter {
  readonly #ctx: ActorContext;
  readonly #args: VoterArgs;
  /**
   * A hash of the voter list and the election timers. Voters with different hashes ignore each
   * other, because mismatched settings could let two leaders act at the same time.
   */
  readonly #settingsKey: string;
  readonly #leases: LeaseKeeper;
  readonly #watchdog: InstanceWatchdog;
  readonly #leaderless = new LeaderlessTimer();
  /** The other voters that are reachable, by machine. */
  readonly #others = new Map<string, ActorRef<VoterProtocol>>();
  /** The latest status from each other machine, until this voter starts its election. */
  readonly #statuses = new Map<string, StatusMessage>();
  #record: OpenRecord;
  /** Undefined until this voter has agreed on a voter set with the other machines. */
  #election: Voter | undefined;
  #instance: AnyRef | undefined;
  #isReplacing = false;
  #isStanding = true;
  /** How the instance hangs, while its lease is being ended for that reason. */
  #hang: string | undefined;

  constructor(ctx: ActorContext, args: VoterArgs, record: OpenRecord) {
    this.#ctx = ctx;
    this.#args = args;
    this.#record = record;
    this.#settingsKey = ctx.hashing.sha256()
      .update(new TextEncoder().encode(JSON.stringify([args.voters, PROFILES[args.profile]])))
      .digest().subarray(0, 8).join("-");
    this.#watchdog = new InstanceWatchdog(args);
    this.#leases = new LeaseKeeper(ctx.clock, {
      granted: (lease) => args.member.tell.begin(lease, args.machine),
      ended: (lease) => this.#leaseEnded(lease),
    });
  }

  async start(): Promise<void> {
    const { registry, self } = this.#ctx;
    const { name, machine, folder } = this.#args;
    const { damage } = this.#record;
    if (damage !== undefined) this.#warn(`the vote record in ${folder} is damaged: ${damage}`);
    if (this.#args.voters.length === 2) {
      this.#warn("two voters tolerate no failure. Use three voters, or the lease option");
    }
    registry.watch({ prefix: `${SINGLETON_PREFIX}${name}/` }, (event) => this.#nameChanged(event));
    await this.#admit();
    const parts = { singleton: name, machine, role: "voter", detail: this.#settingsKey };
    await registry.register(formatSingletonName(parts), self);
    this.#ctx.after(CHECK_INTERVAL_MS, () => this.#tick());
  }

  /** Revokes the lease and stops. If `isGraceful`, a leader announces its resignation. */
  async stop(isGraceful: boolean): Promise<void> {
    const wasLeader = this.#election?.view.role === "tracker";
    this.#leases.end();
    await (this.#election?.stop(isGraceful) ?? this.#record.store[Symbol.asyncDispose]());
    if (!wasLeader || !isGraceful) return;
    // Wait until the other voters have received this leader's resignation, because this machine may
    // disconnect as soon as this actor exits.
    await Promise.allSettled(
      [...this.#others.values()].map((ref) => ref.with({ timeout: RESIGN_TIMEOUT_MS }).ask.flush()),
    );
  }

  /** Drops the message if this voter has not joined the election yet. */
  receive(from: string, message: unknown): void {
    if (!this.#isStanding && kindOf(message) === "PREVOTE_R") return;
    this.#election?.receive(from, message);
  }

  /**
   * Handles a status message from another voter.
   *
   * If this voter has not joined the election yet, the message helps to decide whether it may join.
   * Otherwise the response depends on the sender. A sender that is still waiting to join receives
   * this voter's status. A sender that has joined is added to the voter set, if this voter is the
   * leader.
   */
  async receiveStatus(status: StatusMessage): Promise<void> {
    const machine = peerOf(status.id);
    const sender = this.#others.get(machine);
    if (sender === undefined) return;
    if (this.#election === undefined) {
      this.#statuses.set(machine, status);
      await this.#admit();
    } else if (status.started) this.#admitLearner(this.#election, status.id);
    else sender.tell.status(this.#status);
  }

  #nameChanged(event: RegistryEvent): void {
    if (event.type === "synced") return;
    const { name, ref } = event.entry;
    const { machine = "", role, detail } = parseSingletonName(name) ?? {};
    const isPresent = event.type === "registered";
    if (machine === this.#args.machine) {
      if (role !== "instance") return;
      if (isPresent) this.#instance = ref;
      else if (this.#instance?.id === ref.id) this.#instance = undefined;
      return;
    }
    if (role !== "voter") return;
    if (detail !== this.#settingsKey) {
      const problem = `machine ${machine} is ignored because its voters or profile differ`;
      if (isPresent) this.#warn(`${problem}. Use the same options on all machines`);
      return;
    }
    if (isPresent) this.#others.set(machine, ref.as<VoterProtocol>());
    else this.#others.delete(machine);
    this.#statuses.delete(machine);
    this.#election?.peerChanged(machine);
    this.#sendStatus();
  }

  // ------------------------------------------------------------ admission

  get #status(): StatusMessage {
    const { id, record: { config, incarnation } } = this.#record;
    const election = this.#election;
    if (election === undefined) return { id, config, started: incarnation > 0 };
    return { id, config: election.report.config, started: true };
  }

  /** Does nothing once this voter takes part in elections and is in the voter set. */
  #sendStatus(): void {
    const status = this.#status;
    if (status.started && status.config.voters.includes(status.id)) return;
    for (const other of this.#others.values()) other.tell.status(status);
  }

  async #admit(): Promise<void> {
    const received = [...this.#statuses.values()];
    const step = nextAdmissionStep(
      this.#args.voters,
      toStatus(this.#status),
      received.map(toStatus),
    );
    switch (step.kind) {
      case "wait":
        return;
      case "start":
        return await this.#startElection();
      case "accept":
        this.#record = await storeVoterSet(this.#record, firstRecord(step.voters).config);
        this.#sendStatus();
        return await this.#admit();
      case "join": {
        const { config } = received.find(({ id }) => id === step.from.id) as StatusMessage;
        this.#record = await storeVoterSet(this.#record, config);
        this.#warn(
          `the vote record in ${this.#args.folder} was lost. This machine votes again after a ` +
            "majority of the other voters has admitted it. Keep the folder on a persistent disk",
        );
        return await this.#startElection();
      }
    }
  }

  async #startElection(): Promise<void> {
    const { machine, profile } = this.#args;
    const { store, record } = this.#record;
    const options = { id: machine, electorate: record.config.voters, election: { profile } };
    const election = await Voter.boot(this.#ctx, options, store, {
      send: (to, from, message) => {
        if (!this.#isStanding && message.kind === "PREVOTE") return;
        this.#others.get(to)?.tell.elect(from, message);
      },
      others: () => this.#others.keys(),
      stepped: (state) => this.#leases.update(state, this.#isStanding),
    });
    this.#election = election;
    election.start(() => {});
    for (const waiting of this.#statuses.keys()) {
      this.#others.get(waiting)?.tell.status(this.#status);
    }
    this.#statuses.clear();
  }

  /**
   * If this voter is the leader, takes one step towards adding the voter `id` to the voter set: it
   * removes that machine's old ID, or adds the new ID. The joining voter resends its status
   * periodically, which triggers the next step.
   */
  #admitLearner(election: Voter, id: string): void {
    const change = nextReplacement(election.view.voters, id);
    if (change === undefined || this.#isReplacing || !election.serving) return;
    this.#isReplacing = true;
    election.reconfigure(change).catch((error) => {
      if (!(error instanceof ElectorateError)) throw error;
    }).finally(() => this.#isReplacing = false);
  }

  // ------------------------------------------------------------ leadership

  stand(): void {
    this.#isStanding = true;
  }

  /**
   * Keeps this voter from becoming a candidate, by dropping its pre-vote requests and their replies.
   * The election tolerates any loss of messages, and the voter still votes for others.
   */
  abstain(): void {
    this.#isStanding = false;
  }

  resign(epoch: number): void {
    if (this.#leases.current?.epoch === epoch) this.#leases.end();
  }

  get isRetiring(): boolean {
    return !this.#isStanding && this.#leases.current !== undefined;
  }

  async outlastLeader(limitMs: number): Promise<void> {
    const { clock } = this.#ctx;
    const leader = this.#others.get(this.#election?.following?.tracker ?? "");
    if (leader === undefined) return;
    const { ask } = leader.with({ timeout: LEADER_POLL_TIMEOUT_MS });
    const deadline = clock.now() + limitMs;
    while (clock.now() < deadline) {
      await this.#ctx.sleep(LEADER_POLL_INTERVAL_MS);
      if (!await ask.isRetiring().catch(() => false)) return;
    }
  }

  /** Stops the instance and resigns, because only a new election can grant another lease. */
  #leaseEnded({ epoch }: Lease): void {
    this.abstain();
    this.#args.member.tell.end(this.#hang);
    this.#hang = undefined;
    this.#ctx.post(() => {
      if (this.#election?.view.epoch === epoch) this.#election.resign();
    });
  }

  #tick(): void {
    this.#ctx.after(CHECK_INTERVAL_MS, () => this.#tick());
    this.#sendStatus();
    this.#checkHealth();
    this.#checkLeader();
    // An election that began before this voter abstained can still make it the leader.
    const isIdle = !this.#isStanding && this.#leases.current === undefined;
    if (isIdle && this.#args.voters.length > 1) this.#election?.resign();
  }

  /**
   * Gives up the leader's lease if the singleton's actor hangs. If that actor has not started yet,
   * checks its parent (the member actor) instead, because a blocked parent cannot start it.
   */
  #checkHealth(): void {
    const { member } = this.#args;
    const hang = this.#watchdog.check(this.#instance ?? member);
    const lease = this.#leases.current;
    if (hang === undefined || lease === undefined || !leaseHolds(lease, this.#ctx.clock)) return;
    this.#hang = hang;
    this.#leases.end();
  }

  #checkLeader(): void {
    const leader = this.#election?.following?.tracker;
    const isIdle = leader === this.#args.machine && this.#leases.current === undefined;
    if (leader !== undefined && !isIdle) return this.#leaderless.reset();
    const cause = this.#leaderless.advance(CHECK_INTERVAL_MS, () => this.#explainNoLeader());
    if (cause !== undefined) this.#warn(`${this.#leaderless.summary}. ${cause}`);
  }

  #explainNoLeader(): string {
    if (!this.#isStanding) return "The instance has stopped and not restarted";
    const { voters, machine } = this.#args;
    const absent = voters.filter((voter) => voter !== machine && !this.#others.has(voter));
    const need = this.#election === undefined
      ? "A voter without a vote record needs all voters, or one voter that has run before"
      : "A majority of the voters must be connected and have their vote records";
    const advice = absent.length > 0
      ? `Not connected: ${absent.join(", ")}`
      : "If a majority of the records was lost, stop all machines and delete their folders";
    return `${need}. ${advice}`;
  }

  #warn(problem: string): void {
    emitWarning(this.#ctx, this.#args.name, this.#args.machine, problem);
  }
}

function kindOf(message: unknown): unknown {
  return (message as { readonly kind?: unknown } | undefined)?.kind;
}

function toStatus({ id, config, started }: StatusMessage): VoterStatus {
  return { id, voters: config.voters, started };
}
