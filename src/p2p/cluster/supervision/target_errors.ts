// The errors of `crash()`, `restart()` and `stop()` for targets that are not peers.

import { InvalidOptionError } from "../../../actors/mod.ts";
import type { CrashKind } from "../api.ts";
import { PEER_SUPERVISOR } from "./settings.ts";

/** A cluster can have thousands of keys. */
const MAX_LISTED_ACTORS = 20;

/** @throws InvalidOptionError if only peers support this kind of crash */
export function checkActorCrashKind(name: string, how: CrashKind): void {
  if (how === "terminate") return;
  throw new InvalidOptionError("how", how, `terminate, because "${name}" is not a peer`);
}

export function alreadyDownError(name: string, hint: string = "Restart it first"): Error {
  const message = `"${name}" is already down`;
  return new InvalidOptionError("actor", name, "an actor that is running", { message, hint });
}

export function temporaryChildError(name: string): Error {
  return new InvalidOptionError("actor", name, "a child that is not temporary", {
    message: `"${name}" cannot start again, because it is a temporary child`,
    hint: 'Give it restart: "permanent" or "transient".',
  });
}

export function unknownTargetError(
  target: string,
  peers: readonly string[],
  actors: readonly string[],
): Error {
  const choices = [...peers, ...actors.slice(0, MAX_LISTED_ACTORS)];
  if (actors.length > MAX_LISTED_ACTORS) choices.push(`${actors.length - MAX_LISTED_ACTORS} more`);
  return new InvalidOptionError("peer", target, `one of ${choices.join(", ")}, or tracker`, {
    hint: adviseOnTarget(target, actors.length > 0),
  });
}

function adviseOnTarget(target: string, hasActors: boolean): string | undefined {
  if (target === "supervisor" || target === PEER_SUPERVISOR) {
    return "To crash the peers' supervisor, call crashSupervisor().";
  }
  if (target === "registry") return "To crash the registry, call crashRegistry().";
  if (!hasActors) return undefined;
  return "An actor below a child needs a registered name, and a key must have been called.";
}
