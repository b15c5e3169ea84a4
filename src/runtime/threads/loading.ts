import type { ActorDefinition, ModuleSource, Protocol } from "../../actor/mod.ts";
import { shared } from "../../actor/copies.ts";
import { loadDefinition } from "../core/load_definition.ts";

/** The URLs of the modules that this thread loads for actors of others: a module may import another copy of this library than the thread runs. */
function loading(): Set<string> {
  return shared("loading", () => new Set());
}

/** Loads the definition of an actor that somebody else has started in this thread. */
export async function loadForOthers(
  source: ModuleSource,
): Promise<ActorDefinition<never, Protocol>> {
  loading().add(source.url);
  try {
    return await loadDefinition(source);
  } finally {
    loading().delete(source.url);
  }
}

/**
 * Checks that the module at `url`, from which a system of this thread starts an actor in another one, is not just being loaded here for such an
 * actor: it does the same in each thread that loads it, without end.
 *
 * @throws TypeError
 */
export function checkEndless(url: string | undefined): void {
  if (url === undefined || !loading().has(url)) return;
  throw new TypeError(
    `${url} starts a thread for its own actor in each thread that loads it: put that behind \`if (isMainThread)\` ` +
      "(of node:worker_threads), or the actor into a file of its own",
  );
}
