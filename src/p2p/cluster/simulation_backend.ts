// The cluster backend that runs in deterministic simulation.

import type { ActorContext, ActorDefinition, Disk, Protocol } from "../../actors/mod.ts";
import { peer, type PeerArgs, peerName } from "../peer/mod.ts";
import { type Carry, withSimulatedLines } from "../peer/wire.ts";
import type { ActorSystem } from "../../actors/runtime/mod.ts";
import type { DiskControls, SimulatedSystem } from "../../simulation/mod.ts";
import { SimulatedFaults } from "../../simulation/simulated_faults.ts";
import { SimulatedWorld } from "../../simulation/system.ts";
import type { CrashKind, SimulatedClusterOptions } from "./api.ts";
import type { NetworkFolders, PeerFolders } from "./cluster_backend.ts";
import type { ClusterBackend, CrashTarget, SystemOpenOptions } from "./cluster_backend.ts";

/** The root folder on each simulated peer's disk. */
const ROOT = "/troupe";

/**
 * How long virtual time keeps advancing after the last pending operation. This lets the simulated
 * cluster make progress while the calling program waits on a real timer.
 */
const IDLE_GRACE_MS = 10_000;

/** A cluster backend with simulated threads, links and disks. */
export class ClusterSimulationBackend implements ClusterBackend {
  readonly root: string = ROOT;
  readonly watches: boolean = false;
  readonly reportsRequests: boolean = false;
  readonly peer: ActorDefinition<never, Protocol>;
  readonly world: SimulatedWorld;
  readonly effects: SimulatedFaults;
  readonly #options: SimulatedClusterOptions;
  /** The peers whose initial files have been written. */
  readonly #preparedPeers = new Set<string>();
  #networkFolder = ROOT;
  #system: SimulatedSystem | undefined;
  /** Keeps virtual time running while the cluster has event listeners. */
  #listenerHold: Disposable | undefined;
  #carry: Carry | undefined;

  /** `beside` is another machine's world, to simulate several machines together. */
  constructor(options: SimulatedClusterOptions, beside?: SimulatedWorld) {
    this.#options = options;
    const { seed, latency, startLatency, disk, onTrace } = options;
    this.world = new SimulatedWorld(
      {
        ...(seed !== undefined && { seed }),
        ...(latency && { latency }),
        ...(startLatency && { startLatency }),
        ...(disk && { disk }),
        ...(onTrace && { onTrace }),
      },
      false,
      beside,
      IDLE_GRACE_MS,
    );
    const definition = (options.peer ?? peer) as ActorDefinition<PeerArgs, Protocol>;
    // Register the peer's actor definition, so that messages can refer to it by name. Restarting a
    // peer sends the definition to the supervisor, and a message cannot contain functions.
    this.peer = this.world.withSource({
      ...definition,
      init: (ctx, args: PeerArgs) =>
        definition.init(ctx, withSimulatedLines(args, () => this.#carryFor(ctx))),
    });
    this.effects = new SimulatedFaults(this.world.controls, peerName);
  }

  /** Messages to an actor would add latency, so only a peer from a module uses them. */
  connectLines(carry: Carry): boolean {
    this.#carry = carry;
    return this.#options.peer?.source === undefined;
  }

  /** The peer continues in an event of its own thread, so that a pause or a crash stops it. */
  #carryFor({ clock }: ActorContext): Carry | undefined {
    const carry = this.#carry;
    return carry && (async (...args) => {
      await carry(...args);
      await new Promise<void>((resolve) => clock.setTimeout(resolve, 0));
    });
  }

  /** Does nothing, because no other cluster can use the simulated disks. */
  lockFolders(): void {}

  async open({ root, onEvent }: SystemOpenOptions): Promise<ActorSystem> {
    this.#system = await this.world.createSystem({ root, onEvent });
    return this.#system;
  }

  useNetworkFolders({ folder }: NetworkFolders): void {
    if (folder !== "") this.#networkFolder = `${ROOT}/${folder}`;
  }

  paths(id: string): PeerFolders {
    return {
      shared: `${ROOT}/shared/${id}`,
      downloads: `${this.#networkFolder}/downloads/${id}`,
      sameDownloads: true,
      state: `${this.#networkFolder}/state/${id}`,
      log: `${ROOT}/logs/${id}.log`,
    };
  }

  disk(id: string): DiskControls {
    return this.world.controls.disk(peerName(id));
  }

  /** Returns an empty list, because a simulated cluster has no earlier runs. */
  formerPeers(): readonly string[] {
    return [];
  }

  preparePeerFolders(id: string): Disk {
    const disk = this.disk(id);
    const { shared, downloads, state } = this.paths(id);
    for (const folder of [shared, downloads, state]) disk.makeDirectory(folder);
    if (this.#preparedPeers.has(id)) return disk.direct;
    this.#preparedPeers.add(id);
    for (const [name, content] of Object.entries(this.#options.files?.[id] ?? {})) {
      const bytes = typeof content === "string" ? new TextEncoder().encode(content) : content;
      disk.put(`${shared}/${name}`, bytes);
    }
    return disk.direct;
  }

  /** Returns undefined, because each simulated peer has its own disk. */
  sharedReservations(): undefined {}

  diskNotesFolder(id: string): string {
    return this.paths(id).state;
  }

  hasFile(id: string, path: string): boolean {
    return this.disk(id).read(path) !== undefined;
  }

  /** Does nothing, because a simulated cluster writes no log files. */
  log(): void {}

  /** Returns undefined, because simulated events have no wall-clock time. */
  wallTime(): undefined {}

  after(ms: number, fn: () => void): Disposable {
    return this.world.after(ms, fn);
  }

  at(time: number, fn: () => void): Disposable {
    return this.world.at(time, fn);
  }

  setHasListeners(is: boolean): void {
    if (is) this.#listenerHold = this.world.hold();
    else this.#listenerHold?.[Symbol.dispose]();
  }

  wait<T>(what: string, work: Promise<T>): Promise<T> {
    return this.world.wait(what, work);
  }

  crashPeer({ id, tell }: CrashTarget, how: CrashKind): (() => void) | undefined {
    const { controls } = this.world;
    const thread = peerName(id);
    // The peer has already exited, but the cluster has not been notified yet.
    if (!controls.places().includes(thread)) return undefined;
    switch (how) {
      case "terminate":
        controls.crash(thread);
        return undefined;
      case "throw":
      case "exit":
        tell(how);
        return undefined;
      case "memory":
        controls.outOfMemory(thread);
        return undefined;
      case "hang":
        this.effects.hold(id, "hang");
        return () => this.effects.release(id, "hang");
    }
  }

  get system(): SimulatedSystem | undefined {
    return this.#system;
  }

  /** Does nothing, because the simulation holds no locks or open files. */
  close(): void {}
}
