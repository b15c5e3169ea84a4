// Assigns seed-independent names to the targets of random faults, and resolves these names to
// running actors.

import type { ActorCell } from "../../actors/cell/actor_cell.ts";
import { LEASE_STORES } from "../../actors/cell/lease_stores.ts";
import { type ActorId, kernelId, nodeOf } from "../../actors/ids.ts";
import { POOL_WORKER_NAMES } from "../../actors/meter.ts";
import { keyedRandom } from "../../actors/mod.ts";
import { REGISTRY_NAME } from "../../actors/registry/mod.ts";
import { SUPERVISOR_READERS } from "../../actors/supervision/child_readers.ts";
import { hasName } from "../../actors/runtime/core/faults/actor_directory.ts";
import type { FaultTarget } from "../../actors/runtime/core/faults/api.ts";
import type { HostedFaults } from "../../actors/runtime/core/faults/system_faults.ts";
import { MAIN } from "../../actors/runtime/core/kernel.ts";
import type { SharedResources } from "../shared_resources.ts";
import type { ThreadLoop } from "../thread_loop.ts";
import type { ScheduledFault } from "./schedule.ts";

/** How often a fault on a group strikes its most recently active actor instead of a random one. */
const ACTIVE_MEMBER_SHARE = 0.7;

export interface KnownActor {
  readonly cell: ActorCell;
  readonly loop: ThreadLoop;
  /** The name of the actor, or that of its group. */
  readonly name: string;
  /**
   * Whether `name` is a group, such as `cart/*`. Keys and dynamic children form groups, because
   * their names can depend on the seed. So do supervised actors without a name.
   */
  readonly isMember: boolean;
  readonly isSupervised: boolean;
  hasHandled: boolean;
}

/** A running actor that a fault can strike. */
export interface Victim extends FaultTarget {
  readonly actor?: KnownActor;
}

/** The actors that have run in one world. */
export class Targets {
  readonly #resources: SharedResources;
  readonly #faults: HostedFaults;
  /** The workers, least recently active first. */
  readonly #workers = new Map<ActorId, KnownActor>();
  readonly #threadOwners = new Map<ThreadLoop, KnownActor>();
  #hasDurableKeys = false;
  #usesMainThread = false;

  constructor(resources: SharedResources, faults: HostedFaults) {
    this.#resources = resources;
    this.#faults = faults;
    for (const loop of resources.loops) {
      for (const cell of loop.actors?.cells ?? []) this.markActive(cell, loop);
    }
  }

  /** Whether one of the user's workers has run on the main thread. */
  get usesMainThread(): boolean {
    return this.#usesMainThread;
  }

  /** Whether a durable key has run. */
  get hasDurableKeys(): boolean {
    return this.#hasDurableKeys;
  }

  /** The names of the actors that have replaced the databases of singletons. */
  get leaseStores(): string[] {
    return [...this.#workers.values()].flatMap(({ cell, name }) =>
      LEASE_STORES.has(cell) ? name : []
    );
  }

  /** Records that `cell` is about to run. Returns `undefined` unless it is a user's worker. */
  markActive(cell: ActorCell, loop: ThreadLoop): KnownActor | undefined {
    const isInternal = cell.name === REGISTRY_NAME || cell.id === kernelId(loop.node);
    if (isInternal || cell.kind !== "worker") return undefined;
    const actor = this.#workers.get(cell.id) ?? this.#describe(cell, loop);
    this.#workers.delete(cell.id);
    this.#workers.set(cell.id, actor);
    if (cell.ownsThread) this.#threadOwners.set(loop, actor);
    this.#hasDurableKeys ||= cell.key?.durability !== undefined;
    this.#usesMainThread ||= loop.node === MAIN;
    return actor;
  }

  /** Records that `actor` handles a message. A crash of its thread's owner would interrupt it too. */
  markHandling(actor: KnownActor): void {
    actor.hasHandled = true;
    const owner = this.#threadOwners.get(actor.loop);
    if (owner !== undefined) owner.hasHandled = true;
  }

  /** Returns whether the worker `id`, which may have exited, was started by a supervisor. */
  isSupervised(id: ActorId | undefined): boolean {
    return this.#workers.get(id!)?.isSupervised === true;
  }

  #describe(cell: ActorCell, loop: ThreadLoop): KnownActor {
    const group = this.#groupOf(cell);
    return {
      cell,
      loop,
      name: group ?? cell.name ?? (cell.ownsThread ? loop.threadName : "an actor"),
      isMember: group !== undefined,
      isSupervised: group !== undefined || this.#supervisorOf(cell) !== undefined,
      hasHandled: false,
    };
  }

  #supervisorOf({ parent }: ActorCell): ActorCell | undefined {
    const cell = parent && this.#resources.loop(nodeOf(parent))?.actors?.cell(parent);
    // A router has the kind of a supervisor too, but does not restart its internal helpers.
    return cell !== undefined && SUPERVISOR_READERS.has(cell) ? cell : undefined;
  }

  #groupOf(cell: ActorCell): string | undefined {
    if (cell.key !== undefined) return `${cell.key.keyed}/*`;
    const parent = this.#supervisorOf(cell);
    const hasName = cell.name !== undefined || cell.ownsThread;
    if (parent === undefined || (hasName && !this.#isDynamic(cell))) return undefined;
    return `${this.#groupOf(parent) ?? parent.name ?? "supervisor"}/*`;
  }

  /** Returns whether `cell` is a key, a dynamic child, or supervised by such an actor. */
  #isDynamic(cell: ActorCell): boolean {
    if (cell.key !== undefined) return true;
    const parent = this.#supervisorOf(cell);
    return parent !== undefined &&
      (SUPERVISOR_READERS.get(parent)?.().template !== undefined || this.#isDynamic(parent));
  }

  /** Returns the name of a thread, or that of the group whose member owns the thread. */
  threadNameOf(loop: ThreadLoop): string {
    const owner = this.#threadOwners.get(loop);
    return owner?.isMember ? owner.name : loop.threadName;
  }

  /** Records that the thread `loop` is about to handle an event. */
  markThreadActive(loop: ThreadLoop): void {
    const owner = this.#threadOwners.get(loop);
    if (owner !== undefined) this.markActive(owner.cell, loop);
  }

  /** Lists the targets for which faults can be planned. A group appears once for each thread. */
  list(): FaultTarget[] {
    const groups = new Map<string, FaultTarget>();
    const memberNames = new Set<string>();
    for (const { isMember, name, cell, loop } of this.#workers.values()) {
      if (!isMember) continue;
      const thread = loop.node === MAIN ? undefined : loop.threadName;
      groups.set(`${name} ${thread}`, { name, kind: "worker", up: true, supervised: true, thread });
      if (cell.name !== undefined) memberNames.add(cell.name);
      else if (cell.ownsThread || nodeOf(cell.parent!) !== loop.node) {
        memberNames.add(loop.threadName);
      }
    }
    const others = this.#faults.actors().filter(({ name, alias }) =>
      !memberNames.has(alias ?? name)
    );
    return [...others, ...groups.values()];
  }

  /** Returns the names of the actors that have run as members of `group`. */
  listMembers(group: string): string[] {
    return [...this.#workers.values()].flatMap(({ isMember, name, cell }) =>
      isMember && name === group ? cell.name ?? [] : []
    );
  }

  /** Returns the running actors of the actor or group `name`, most recently active last. */
  find(name: string): Victim[] {
    const workers = [...this.#workers.values()].flatMap((actor) => {
      const matches = actor.name === name || POOL_WORKER_NAMES.get(actor.cell) === name;
      const target = matches && this.#faults.findRunning(actor.cell.id);
      return target ? [{ ...target, actor }] : [];
    });
    if (workers.length > 0) return workers;
    return this.#faults.actors().filter((target) => target.up && hasName(target, name));
  }

  /** Returns the running actor that `fault` strikes, if there is one. */
  choose({ who, except, before, nth }: ScheduledFault, seed: string): Victim | undefined {
    const running = this.find(who).filter(({ name }) => !except?.includes(name));
    if (running.length <= 1) return running[0];
    // The choice does not depend on the other faults, which shrinking removes.
    const random = keyedRandom(`${seed}/nemesis member/${before}/${nth}`);
    return running.at(random.next() < ACTIVE_MEMBER_SHARE ? -1 : random.below(running.length));
  }

  /** Returns the actors at the other end of a network fault, which need not be running. */
  findPeers(peer: string | undefined): Victim[] {
    if (peer?.endsWith("/*")) return this.find(peer);
    return this.#faults.actors().filter((target) =>
      peer === undefined ? target.kind === "worker" : hasName(target, peer)
    );
  }

  /** For each supervised actor or group, how often it crashed after it had handled a message. */
  countCrashes(): Record<string, number> {
    const counts = new Map<string, number>();
    // A group of keys is listed even if none of its keys has run.
    for (const { actors } of this.#resources.loops) {
      for (const routers of actors?.base.routers.values() ?? []) {
        for (const name of routers.keys()) counts.set(`${name}/*`, 0);
      }
    }
    for (
      const { name, isSupervised, hasHandled, cell, loop } of this.#workers.values()
    ) {
      if (!isSupervised) continue;
      const wasKilled = cell.reason === undefined ? !loop.alive : cell.reason.kind === "killed";
      const hasCrashed = wasKilled && !cell.key?.activity?.wasKilledAsIdle;
      counts.set(name, (counts.get(name) ?? 0) + Number(hasHandled && hasCrashed));
    }
    return Object.fromEntries(counts);
  }
}
