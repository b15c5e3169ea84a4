// Finds and restarts the target of a fault among the children of its supervisor.

import type { ActorRef, Registry } from "../../../mod.ts";
import type { SupervisorProtocol } from "../../../supervision/mod.ts";
import type { RestartHolds } from "../../../supervision/supervisor.ts";
import type { DirectoryEntry } from "./actor_directory.ts";
import { expectRestart } from "./expect_restart.ts";

export type Supervisor = ActorRef<SupervisorProtocol & RestartHolds>;

/** Returns `undefined` if the actor has no child ID, as under a dynamic supervisor. */
export async function findChildId(
  { ask }: Supervisor,
  { id: actor, name }: DirectoryEntry,
): Promise<string | undefined> {
  const children = await ask.whichChildren();
  const running = children.find(({ ref }) => typeof ref === "object" && ref.id === actor);
  if (running !== undefined) return running.id;
  for (const { id } of children) {
    if (id !== undefined && (await ask.getChildSpec(id)).name === name) return id;
  }
  return undefined;
}

/** Stops the child `id` gracefully and starts it again. Calls to `name` wait in the meantime. */
export async function restartChild(
  supervisor: Supervisor,
  id: string,
  name: string,
  registry: Registry,
): Promise<void> {
  const { ask } = supervisor;
  using _expected = expectRestart(registry, name, supervisor, await ask.listNestedNames(id));
  await ask.terminateChild(id);
  await ask.restartChild(id).catch((error) => {
    // Ignore the codes `running` and `restarting`. They mean that a concurrent restart has already
    // started the actor.
    if (error?.code !== "running" && error?.code !== "restarting") throw error;
  });
}
