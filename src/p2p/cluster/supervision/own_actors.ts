// Crashes, stops and starts the actors in a cluster's option `children`.

import { expectRestart } from "../../../actors/runtime/core/faults/expect_restart.ts";
import {
  type AnyChildSpec,
  ChildNotFoundError,
  ChildRestartingError,
  ChildRunningError,
} from "../../../actors/supervision/mod.ts";
import type { CrashKind, Target } from "../api.ts";
import type { ClusterContext } from "../context.ts";
import { KeyedLock, type PeerControls } from "../peers/peer_lifecycle.ts";
import { CHILD_SUPERVISOR } from "./settings.ts";
import type { SupervisorRequest } from "./supervision_tree.ts";
import { alreadyDownError, checkActorCrashKind, temporaryChildError } from "./target_errors.ts";

/** The user's actors, which are addressed by their name or their child ID. */
export class OwnActors implements PeerControls {
  readonly #cluster: ClusterContext;
  /** The IDs of the children that stay down until they are restarted explicitly. */
  readonly #held = new Set<string>();
  /** What makes calls by name wait for a child that a crash holds down, by the child's ID. */
  readonly #expected = new Map<string, Disposable>();
  readonly #lock = new KeyedLock();

  constructor(cluster: ClusterContext) {
    this.#cluster = cluster;
  }

  /** Returns the name of the child that `target` addresses, or its ID if it has no name. */
  resolve(target: Target): string | undefined {
    const spec = this.#find(target);
    return spec?.name ?? spec?.id;
  }

  isHeld(id: string): boolean {
    return this.#held.has(id);
  }

  async crash(name: string, how: CrashKind, hold: boolean): Promise<void> {
    checkActorCrashKind(name, how);
    const { faults, system } = this.#cluster;
    const { id } = hold ? this.#findRestartable(name) : this.#find(name)!;
    await this.#lock.runExclusive(id, async () => {
      const children = await this.#ask((ask) => ask.whichChildren());
      const ref = children.find((each) => each.id === id)?.ref;
      if (typeof ref !== "object") throw alreadyDownError(name);
      if (hold) {
        await this.#expectRestart(id, name);
        this.#held.add(id);
      }
      faults.announce("crash", [name], { how });
      await system.kill(ref);
    });
  }

  async restart(name: string): Promise<void> {
    const { id } = this.#findRestartable(name);
    this.#cluster.faults.announce("restart", [name], {});
    await this.#lock.runExclusive(id, async () => {
      await this.#expectRestart(id, name);
      using _expected = { [Symbol.dispose]: () => this.#endExpectation(id) };
      await this.#stop(id);
      this.#held.delete(id);
      await this.#ask((ask) => ask.restartChild(id)).catch((error) => {
        // A new supervisor has started the child.
        if (!(error instanceof ChildRunningError || error instanceof ChildRestartingError)) {
          throw error;
        }
      });
    });
  }

  stop(name: string): Promise<void> {
    const { id } = this.#find(name)!;
    return this.#lock.runExclusive(id, () => {
      this.#endExpectation(id);
      return this.#stop(id);
    });
  }

  /** Makes calls to the child, and to the names below it, wait for its next start. */
  async #expectRestart(id: string, name: string): Promise<void> {
    if (this.#expected.has(id)) return;
    const { registry, system } = this.#cluster;
    const nestedNames = await this.#ask((ask) => ask.listNestedNames(id));
    this.#expected.set(id, expectRestart(registry, name, system.root, nestedNames));
  }

  #endExpectation(id: string): void {
    this.#expected.get(id)?.[Symbol.dispose]();
    this.#expected.delete(id);
  }

  async #stop(id: string): Promise<void> {
    this.#held.add(id);
    await this.#ask((ask) => ask.terminateChild(id)).catch((error) => {
      // A supervisor removes a temporary child that has exited.
      if (!(error instanceof ChildNotFoundError)) throw error;
    });
  }

  #ask<T>(request: SupervisorRequest<T>): Promise<T> {
    return this.#cluster.tree.ask(CHILD_SUPERVISOR, request);
  }

  #find(target: Target): AnyChildSpec | undefined {
    const { children = [] } = this.#cluster.options;
    return children.find(({ name }) => name !== undefined && name === target) ??
      children.find(({ id }) => id === target);
  }

  /** @throws InvalidOptionError if the child's supervisor forgets it when it exits */
  #findRestartable(name: string): AnyChildSpec {
    const spec = this.#find(name)!;
    if (spec.restart !== "temporary") return spec;
    throw temporaryChildError(name);
  }
}
