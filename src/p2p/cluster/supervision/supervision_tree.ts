// Builds a cluster's supervision tree, and sends requests to its supervisors.

import {
  type ActorDefinition,
  InvalidOptionError,
  type NameRef,
  NoProcError,
  type Protocol,
} from "../../../actors/mod.ts";
import { ROOT_NAME } from "../../../actors/root_name.ts";
import { child, type SupervisorProtocol } from "../../../actors/supervision/mod.ts";
import { controlledSupervisor, type RestartHolds } from "../../../actors/supervision/supervisor.ts";
import type { ClusterContext } from "../context.ts";
import { RESTART_BACKOFF } from "../peers/peer_specs.ts";
import { CHILD_SUPERVISOR, isNested, PEER_SUPERVISOR } from "./settings.ts";

/** The limit is high because users inject crashes on purpose. */
const MAX_RESTARTS_PER_CHILD_PER_MINUTE = 60;
/** More than the backoff allows for all branches, so that the root of a nested tree never gives up. */
const MAX_BRANCH_RESTARTS_PER_MINUTE = 600;
/** The delay before a request is repeated after a branch's supervisor has exited. */
const REQUEST_RETRY_MS = 50;

type SupervisorDefinition = ActorDefinition<void, SupervisorProtocol>;
type ControlledProtocol = SupervisorProtocol & RestartHolds;

export type SupervisorRequest<T> = (ask: NameRef<ControlledProtocol>["ask"]) => Promise<T>;

/**
 * By default, the root supervises the peers and the network's actors. With the option `supervisor`
 * or `children`, the tree is nested, so that no branch restarts another:
 *
 * ```text
 * troupe.root        one_for_one
 *   fault agent      only in a network
 *   gateway          only in a network
 *   p2p.supervisor   the peers, with the options in `supervisor`
 *   p2p.children     the actors in `children`, one_for_one
 * ```
 */
export class SupervisionTree {
  readonly #cluster: ClusterContext;
  /** The branches that wait for the gateway, which is the actor that connects to other machines. */
  readonly #waitingBranches = new Set<string>();

  constructor(cluster: ClusterContext) {
    this.#cluster = cluster;
  }

  /** The name of the peers' supervisor. */
  get peerSupervisor(): string {
    return isNested(this.#cluster.options) ? PEER_SUPERVISOR : ROOT_NAME;
  }

  createRoot(): ActorDefinition<void, Protocol> {
    const { peers, specs, options, network, faultAgent } = this.#cluster;
    const networkSpecs = [faultAgent?.spec ?? [], network?.spec ?? []].flat();
    if (!isNested(options)) {
      return controlledSupervisor(
        limitFor(peers),
        network === undefined ? peers.map((id) => specs.childSpec(id)) : networkSpecs,
        { updateArgs: (id, args) => specs.updateArgs(id, args) },
      );
    }
    const branches = [toBranch(PEER_SUPERVISOR, this.#createPeerSupervisor())];
    if (options.children?.length) {
      branches.push(toBranch(CHILD_SUPERVISOR, this.#createChildSupervisor()));
    }
    if (network !== undefined) branches.forEach(({ id }) => this.#waitingBranches.add(id));
    return controlledSupervisor(
      { intensity: MAX_BRANCH_RESTARTS_PER_MINUTE, periodMs: 60_000 },
      [...networkSpecs, ...branches],
      { isHeld: (id) => this.#waitingBranches.has(id) },
    );
  }

  /** The peers are listed children, because a restarted supervisor forgets added children. */
  #createPeerSupervisor(): SupervisorDefinition {
    const { peers, specs, network, lifecycle, options: { supervisor = {} } } = this.#cluster;
    const limit = limitFor(peers);
    const { intensity = limit.intensity, periodMs = limit.periodMs } = supervisor;
    const listPeers = () => peers.map((id) => specs.childSpec(id));
    return controlledSupervisor(
      { ...supervisor, intensity, periodMs },
      // The folders of a peer in a network are not known until the gateway is open.
      network === undefined ? listPeers() : listPeers,
      {
        isHeld: (id) => lifecycle.isHeld(id),
        updateArgs: (id, args) => specs.updateArgs(id, args),
      },
    );
  }

  #createChildSupervisor(): SupervisorDefinition {
    const { ownActors, options: { children = [] } } = this.#cluster;
    return controlledSupervisor(limitFor(children), children, {
      isHeld: (id) => ownActors.isHeld(id),
    });
  }

  /** Starts the peers and the user's actors of a machine that has entered its network. */
  async startInNetwork(): Promise<void> {
    const { peers, options, lifecycle } = this.#cluster;
    if (!isNested(options)) await Promise.all(peers.map((id) => lifecycle.start(id)));
    for (const id of this.#waitingBranches) {
      this.#waitingBranches.delete(id);
      await this.ask(ROOT_NAME, (ask) => ask.restartChild(id));
    }
  }

  /** Sends a request to the supervisor `name`. Repeats it if a branch restarts before it replies. */
  async ask<T>(name: string, request: SupervisorRequest<T>): Promise<T> {
    const { registry, ending } = this.#cluster;
    for (;;) {
      try {
        return await request(
          registry.via<ControlledProtocol>(name).with({ timeout: Infinity }).ask,
        );
      } catch (error) {
        if (name === ROOT_NAME) throw error;
        ending.signal.throwIfAborted();
        if (!(error instanceof NoProcError)) throw error;
        await this.#cluster.sleep(REQUEST_RETRY_MS);
      }
    }
  }

  /** Kills the peers' own supervisor, and resolves when its successor has started the peers. */
  async crashPeerSupervisor(): Promise<void> {
    const { peers, options, registry, system, faults, lifecycle } = this.#cluster;
    if (!isNested(options)) {
      throw new InvalidOptionError("supervisor", undefined, "an object", {
        message: "Cannot crash the supervisor because the peers do not have their own",
        hint: "Start the cluster with troupe up --strategy one_for_one, or pass supervisor: {} " +
          "to createCluster().",
      });
    }
    if (faults.active().some(({ verb }) => verb === "registry")) {
      throw new InvalidOptionError("registry", "down", "a running registry", {
        message: "Cannot crash the supervisor because a fault is holding the registry down",
        hint: "Undo that fault first.",
      });
    }
    // The supervisor may still be restarting after an earlier crash.
    await this.#waitForPeerSupervisor();
    const ref = await registry.waitFor(PEER_SUPERVISOR);
    lifecycle.holdStoppedPeers();
    faults.announce("supervisor", peers.filter((id) => lifecycle.isUp(id)), {});
    // End the pauses, because a paused peer could not exit and would delay the restart of all peers.
    for (const id of peers) faults.peerExited(id);
    await system.kill(ref);
    await this.#waitForPeerSupervisor();
  }

  /** A supervisor handles no request until it has started its children. */
  async #waitForPeerSupervisor(): Promise<void> {
    await this.ask(PEER_SUPERVISOR, (ask) => ask.countChildren());
  }
}

function limitFor(children: readonly unknown[]): { intensity: number; periodMs: number } {
  return { intensity: MAX_RESTARTS_PER_CHILD_PER_MINUTE * children.length, periodMs: 60_000 };
}

function toBranch(name: string, start: SupervisorDefinition): ReturnType<typeof child> {
  return child({ id: name, name, start, backoff: RESTART_BACKOFF });
}
