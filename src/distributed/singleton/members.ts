// Starts, restarts and stops a singleton's members in one actor system.

import {
  type ActorContext,
  type ActorRef,
  type AnyRef,
  errorReason,
  type ExitReason,
} from "../../actors/mod.ts";
import { internalsOf } from "../../actors/node/context_impl.ts";
import { ANY_MACHINE } from "../net/singleton_names.ts";
import { REQUESTS_PER_TTL } from "./campaigner.ts";
import { memoryStoreName, type Setting, storeCandidacy, voterCandidacy } from "./candidacies.ts";
import { shutdownLimit } from "./instance_runner.ts";
import { defineMember, type MemberProtocol } from "./member.ts";
import { watchConnection } from "./own_machine.ts";
import type { CompleteSingleton } from "./spec.ts";
import { memoryLeases } from "./stores/memory.ts";

/** The machines of a local singleton that has a lease store. */
const LOCAL_CANDIDATES = ["a", "b", "c"];

/** How long a local member or store stays down after a crash. The delay imitates a reboot. */
const RESTART_DELAY_MS = 1_000;

/** The time allowed for stopping a candidate, in addition to the instance's `shutdown` limit. */
const CANDIDATE_STOP_TIMEOUT_MS = 2_000;

/**
 * Manages the member actors in this actor system. A member represents one machine that can lead.
 * With the option `local`, the members of all machines run here. Otherwise at most this machine's
 * member runs here.
 */
export class Members {
  readonly #ctx: ActorContext;
  readonly #spec: CompleteSingleton;
  readonly #setting: Setting;
  readonly #running = new Set<ActorRef<MemberProtocol>>();
  /** A queue that runs the starts and stops of this machine's member one at a time. */
  #pendingTransitions: Promise<void> = Promise.resolve();

  constructor(ctx: ActorContext, spec: CompleteSingleton, setting: Setting) {
    this.#ctx = ctx;
    this.#spec = spec;
    this.#setting = setting;
  }

  async start(): Promise<void> {
    const { leadership } = this.#spec;
    const isElected = leadership.kind === "election";
    if (!this.#setting.isLocal) {
      if (isElected) return this.#voteWhileConnected(leadership.voters);
      return await this.#startMember(ANY_MACHINE);
    }
    if (!isElected) await this.#startMemoryStore(false);
    const machines = isElected ? leadership.voters : LOCAL_CANDIDATES;
    await Promise.all(machines.map((machine) => this.#startMember(machine)));
  }

  async stop(): Promise<void> {
    await this.#pendingTransitions;
    await this.#stopAll();
  }

  #voteWhileConnected(voters: readonly string[]): void {
    watchConnection(this.#ctx, (connection) => {
      if (connection !== undefined && !voters.includes(connection.machine)) return;
      const follow = () => connection ? this.#startMember(connection.machine) : this.#stopAll();
      this.#pendingTransitions = this.#pendingTransitions.then(follow).catch((error) =>
        this.#ctx.post(() => this.#ctx.stop(errorReason(error)))
      );
    });
  }

  async #startMember(machine: string): Promise<void> {
    const [ctx, spec, setting] = [this.#ctx, this.#spec, this.#setting];
    const { leadership } = spec;
    const candidacy = leadership.kind === "election"
      ? voterCandidacy(spec, leadership, setting, machine)
      : storeCandidacy(spec, leadership, setting, machine);
    const { ref, ended } = await ctx.spawnMonitored(defineMember(spec, candidacy), undefined, {
      name: `${spec.name}/${machine}`,
      placement: setting.isSimulated && machine !== ANY_MACHINE ? "thread" : "local",
      // The member only waits for its candidate to start, which has its own start timeout.
      startTimeout: Infinity,
    });
    this.#running.add(ref);
    void ended.then((reason) => {
      this.#running.delete(ref);
      ctx.post(() => this.#exited(machine, reason));
    });
  }

  async #startMemoryStore(hasLostData: boolean): Promise<void> {
    const ctx = this.#ctx;
    const store: AnyRef = await ctx.spawn(
      memoryLeases,
      { hasLostData },
      {
        name: memoryStoreName(this.#spec),
        placement: this.#setting.isSimulated ? "thread" : "local",
      },
    );
    ctx.monitor(store, () => this.#startLater(() => this.#startMemoryStore(true)));
  }

  /** Stops all members gracefully: first the instance, and then the candidates. */
  async #stopAll(): Promise<void> {
    const { hasBegun, leftMs } = internalsOf(this.#ctx).node.termination.backlogs;
    const tellsMs = hasBegun ? leftMs : 0;
    const timeout = tellsMs + shutdownLimit(this.#spec) + CANDIDATE_STOP_TIMEOUT_MS;
    const members = [...this.#running];
    // All voters must keep running until the instance has stopped, or its lease would expire.
    await Promise.allSettled(members.map((ref) => ref.with({ timeout }).ask.retire()));
    await Promise.all(members.map((ref) => this.#ctx.stopActor(ref, { timeout })));
  }

  /**
   * Handles the exit of a member. An unexpected exit stops the singleton in this actor system,
   * except that a local member that was killed or lost its thread is restarted.
   */
  #exited(machine: string, reason: ExitReason): void {
    const { leadership } = this.#spec;
    const restart = (): Promise<void> => this.#startMember(machine);
    if (reason.kind === "shutdown" && reason.detail === undefined) {
      // The member has handed over because this machine disconnects. A lease store needs no
      // connection, so compete again after the other processes have had time to take over.
      if (leadership.kind === "election") return;
      return this.#startLater(restart, RESTART_DELAY_MS + 2 * leadership.ttl / REQUESTS_PER_TTL);
    }
    const hasLostThread = reason.kind === "nodedown" || reason.kind === "killed";
    if (this.#setting.isLocal && hasLostThread) return this.#startLater(restart);
    this.#ctx.stop(reason);
  }

  #startLater(start: () => Promise<void>, delayMs: number = RESTART_DELAY_MS): void {
    this.#ctx.after(delayMs, () => {
      // Retry, because a fault that a test injects can also crash an actor while it starts.
      const started = start().catch(() => this.#ctx.post(() => this.#startLater(start)));
      if (!this.#setting.isLocal) this.#pendingTransitions = started;
    });
  }
}
