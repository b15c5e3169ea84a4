// Notices the errors with which actors crash in a search. A simulation prints no crash reports.

import { type ExitReason, Refusal, type SystemEvent } from "../../actors/mod.ts";
import { isUserLocation, listLocations } from "../../actors/runtime/core/stack_frames.ts";
import { stemsFromUnavailability } from "../nemesis/failure_classifier.ts";
import type { Nemesis } from "../nemesis/nemesis.ts";
import { internalsOf, type TestWorld } from "../simulate.ts";

export interface Crash {
  /** The actor's name, or else its ID. */
  readonly name: string;
  readonly error: Error;
}

/** The failures that `failOnError` has raised, which `simulate()` cannot replay. */
export const EXIT_FAILURES: WeakSet<object> = new WeakSet();

/** Returns the crash that `event` reports, unless an injected fault has caused its error. */
export function findCrash(event: SystemEvent, nemesis: Nemesis | undefined): Crash | undefined {
  if (event.kind !== "actor.crashed" && event.kind !== "actor.exited") return undefined;
  const reason = event.data["reason"] as ExitReason;
  if (reason.kind !== "error") return undefined;
  // A cancelled start is no crash. A replica that loses its lease cancels the starts of its keys.
  if (event.data["declined"] && !(reason.error instanceof Refusal)) return undefined;
  if (nemesis?.isDisturbed && stemsFromUnavailability(reason.error)) return undefined;
  return { name: event.name ?? String(event.actor), error: reason.error };
}

export function describeCrash({ name, error }: Crash, seed: string): string {
  const location = listLocations(String(error.stack)).find(isUserLocation);
  const place = location === undefined ? "" : ` at ${location}`;
  const message = String(error.message).replace(/\.$/, "");
  return `In seed ${seed}, ${name} crashed with ${error.name}: ${message}${place}`;
}

/** Implements the option `failOnError`. */
export function failOnActorErrors(
  testWorld: TestWorld,
  isFailure: true | ((name: string, error: Error) => boolean),
): void {
  const { nemesis } = internalsOf(testWorld);
  let failed: Error | undefined;
  testWorld.system.on("*", (event) => {
    const crash = findCrash(event, nemesis);
    if (crash === undefined) return;
    const { name, error } = crash;
    if (isFailure !== true && !isFailure(name, error)) return;
    failed ??= new Error(`${name} exited with an error: ${error.message}`, { cause: error });
    EXIT_FAILURES.add(failed);
  });
  testWorld.always(() => {
    if (failed !== undefined) throw failed;
  });
}
