// Tracks which actors run on other threads by following their start and exit events. Querying those
// threads would not work while they are busy.

import type { ActorId, NodeId } from "../../../mod.ts";
import { REGISTRY_NAME } from "../../../registry/mod.ts";
import { MAIN } from "../kernel.ts";
import type { LiveEvent } from "./event_map.ts";

interface RemoteActor {
  readonly name: string | undefined;
  readonly module: string | undefined;
  readonly isWorker: boolean;
}

/** The actors that have started outside the main thread and have not exited. */
export class RemoteActors {
  readonly #byNode = new Map<NodeId, Map<ActorId, RemoteActor>>();

  /** The IDs of the running actors on other threads, except supervisors and the registry. */
  get workers(): ActorId[] {
    return [...this.#byNode.values()].flatMap((actors) =>
      [...actors].filter(([, { isWorker }]) => isWorker).map(([id]) => id)
    );
  }

  /**
   * Updates the list of running actors from `event`, and returns the event. If the event reports a
   * slow exit, returns a copy that includes the actor's name or module. The original lacks them,
   * because the thread that runs the timer knows only the actor's ID.
   */
  track(event: LiveEvent): LiveEvent {
    const { kind, node, actor, name, data } = event;
    if (kind === "node.down") this.#byNode.delete(node);
    if (node === MAIN || actor === undefined) return event;
    if (kind === "actor.started") {
      const isWorker = data.kind === "worker" && name !== REGISTRY_NAME;
      const actors = this.#byNode.get(node) ?? new Map<ActorId, RemoteActor>();
      this.#byNode.set(node, actors.set(actor, { name, module: data.module, isWorker }));
    }
    if (kind === "actor.exited") this.#byNode.get(node)?.delete(actor);
    if (kind !== "actor.stop_timeout" && kind !== "actor.slow_cleanup") return event;
    const known = this.#byNode.get(node)?.get(actor);
    const module = known?.module;
    return {
      ...event,
      name: name ?? known?.name,
      data: module ? { ...data, module } : data,
    } as LiveEvent;
  }
}
