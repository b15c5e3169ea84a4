// Manages the registry from the main thread: starts, crashes and stops it, and announces its actor
// ID to all threads.

import { settledWithin } from "../../clock.ts";
import { makeRef, type Sender } from "../../refs/make_ref.ts";
import {
  type ActorDefinition,
  type ActorId,
  type ActorRef,
  type AnyRef,
  type Clock,
  type ExitReason,
  InvalidOptionError,
  type NodeId,
  nodeOf,
  NOPROC,
  NoProcError,
  type Protocol,
  type Registry,
} from "../../mod.ts";
import { REGISTRY_NAME, type RegistryProtocol } from "../../registry/mod.ts";
import {
  type AnyChildSpec,
  child,
  ChildStartError,
  supervisor,
  type SupervisorProtocol,
} from "../../supervision/mod.ts";
import type { KernelProtocol } from "./wire.ts";

/** After more restarts of the registry, the failure escalates to the top supervisor. */
const MAX_RESTARTS_PER_MINUTE = 20;

/** The child IDs of the registry's own supervisor and of the registry under that supervisor. */
const SUPERVISOR_ID = "names";
/** The child ID of the registry under its own supervisor, which has no name. */
export const REGISTRY_ID = "registry";

interface RegistryOwner {
  readonly definition: ActorDefinition<void, Protocol>;
  readonly registry: Registry;
  /** Returns the system's top supervisor. Called only after that supervisor has started. */
  root(): AnyRef;
  /** Terminates the registry's thread to simulate a crash. */
  crash(): void;
}

/** Starts, crashes and stops the registry of a system. */
export class RegistryControls {
  readonly #system: RegistryOwner;
  readonly #child: AnyChildSpec;
  /** Whether the registry starts on first use instead of with the system. */
  #onDemand = false;
  #starting: Promise<void> | undefined;
  /** Whether {@linkcode stop} was called, so that the registry is not restarted. */
  #stopped = false;

  constructor(system: RegistryOwner) {
    this.#system = system;
    this.#child = child({
      id: REGISTRY_ID,
      start: system.definition,
      name: REGISTRY_NAME,
      placement: "thread",
    });
  }

  /** With `onDemand`, the supervisor starts without the registry, which is added on first use. */
  supervisor(onDemand: boolean): AnyChildSpec {
    this.#onDemand = onDemand;
    const start = supervisor(
      { intensity: MAX_RESTARTS_PER_MINUTE, periodMs: 60_000 },
      onDemand ? [] : [this.#child],
    );
    return child({ id: SUPERVISOR_ID, start });
  }

  /** Starts an on-demand registry once. Has no effect if it is running, stopped or restarting. */
  ensureStarted(): Promise<void> | undefined {
    if (!this.#onDemand) return undefined;
    return this.#starting ??= this.#startFirst().finally(() => (this.#starting = undefined));
  }

  /** Rejects only if the registry fails to start. */
  async #startFirst(): Promise<void> {
    try {
      const names = await this.#findSupervisor();
      await names.with({ timeout: Infinity }).ask.startChild(this.#child);
    } catch (error) {
      if (error instanceof ChildStartError) throw error;
      // Ignore all other errors. They mean that the registry has already been started or that the
      // system is shutting down.
    }
  }

  /** See {@linkcode ActorSystem.crashRegistry}. */
  async crash(): Promise<void> {
    if (this.#stopped) {
      throw new InvalidOptionError("the registry", "stopped", "a running registry", {
        message: "Cannot crash the registry because it is stopped",
        hint: "Call startRegistry() first.",
      });
    }
    // Wait for a running registry, because it may still be restarting after an earlier crash.
    await this.#system.registry.lookup(REGISTRY_NAME);
    this.#system.crash();
    await this.#system.registry.lookup(REGISTRY_NAME);
  }

  /** See {@linkcode ActorSystem.stopRegistry}. */
  async stop(): Promise<void> {
    this.#stopped = true;
    await this.ensureStarted();
    const names = await this.#findSupervisor();
    this.#system.crash();
    await names.ask.terminateChild(REGISTRY_ID);
  }

  /** See {@linkcode ActorSystem.startRegistry}. */
  async start(): Promise<void> {
    this.#stopped = false;
    await this.ensureStarted();
    const names = await this.#findSupervisor();
    await names.with({ timeout: Infinity }).ask.restartChild(REGISTRY_ID);
    await this.#system.registry.lookup(REGISTRY_NAME);
  }

  /** The supervisor has no name, because it must be reachable while the registry is down. */
  async #findSupervisor(): Promise<ActorRef<SupervisorProtocol>> {
    const top = this.#system.root().as<SupervisorProtocol>();
    const children = await top.ask.whichChildren();
    const names = children.find(({ id }) => id === SUPERVISOR_ID)?.ref;
    if (typeof names === "object") return names.as<SupervisorProtocol>();
    throw new NoProcError(SUPERVISOR_ID, "whichChildren", NOPROC, "no");
  }
}

/** How long the notification of a thread's exit waits for the registry to free its names. */
const FREE_NAMES_TIMEOUT_MS = 1_000;
/** How long a new registry waits for each thread to report the names that its actors hold. */
const RECLAIM_TIMEOUT_MS = 2_000;

export interface AnnouncerContext {
  readonly clock: Clock;
  readonly sender: Sender;
  /** Returns the IDs of all running threads, including the main thread. */
  nodes(): readonly NodeId[];
  kernel(node: NodeId): ActorRef<KernelProtocol>;
}

/**
 * Announces the registry's actor ID to every thread, including threads that start later. Also asks
 * the registry to unregister the names of exited threads.
 */
export class RegistryAnnouncer {
  readonly #system: AnnouncerContext;
  #id: ActorId | undefined;

  constructor(system: AnnouncerContext) {
    this.#system = system;
  }

  /** The registry's thread, or `undefined` while there is no registry. */
  get node(): NodeId | undefined {
    return this.#id && nodeOf(this.#id);
  }

  /** The new registry starts serving requests once all threads have reported their names. */
  async announce(id: ActorId): Promise<void> {
    this.#id = id;
    await Promise.all(this.#system.nodes().map((node) => this.#introduce(node, id)));
    this.#registry(id).tell.open();
  }

  /**
   * Sends the registry's actor ID to the new thread `node`. If the registry's thread has exited,
   * sends nothing: the ID is out of date, and `node` may be the thread that will run the
   * replacement registry.
   */
  threadStarted(node: NodeId): void {
    const id = this.#id;
    if (id !== undefined && this.#system.nodes().includes(nodeOf(id))) {
      void this.#introduce(node, id);
    }
  }

  /**
   * Unregisters the names of the actors on the exited thread `node`. This is done before any actor
   * is notified of the exit, so that the names are already free for restarted actors. Erlang/OTP
   * gives the same guarantee (`named_down`).
   */
  async freeNames(node: NodeId, reason: ExitReason): Promise<void> {
    const id = this.#id;
    if (id === undefined) return;
    if (nodeOf(id) === node) {
      this.#id = undefined;
      return;
    }
    // Send the request without a timeout, because a timeout would cancel it, and even a slow
    // registry must unregister the names. Only the wait for the reply is limited.
    const freed = this.#registry(id).with({ timeout: Infinity }).ask.nodeDown(node, reason)
      .catch(() => {});
    await settledWithin(this.#system.clock, freed, FREE_NAMES_TIMEOUT_MS);
  }

  /** Sends the registry's ID, and waits a limited time for `node` to register its names again. */
  async #introduce(node: NodeId, id: ActorId): Promise<void> {
    const kernel = this.#system.kernel(node);
    await kernel.with({ timeout: RECLAIM_TIMEOUT_MS }).ask.registryIs(id).catch(() => {
      // The thread was too busy to reply in time, and the timeout cancelled the request. Send the
      // registry's ID again as a one-way message, which the thread will handle later.
      if (this.#id === id) kernel.tell.registryIs(id);
    });
  }

  #registry(id: ActorId): ActorRef<RegistryProtocol> {
    return makeRef<RegistryProtocol>(this.#system.sender, id, undefined);
  }
}
