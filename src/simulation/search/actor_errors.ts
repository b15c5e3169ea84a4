// Notices the errors with which actors crash in a search. A simulation prints no crash reports.

import { listCauses } from "../../actors/error_causes.ts";
import { DiskError, type ExitReason, Refusal, type SystemEvent } from "../../actors/mod.ts";
import { isUserLocation, listLocations } from "../../actors/runtime/core/stack_frames.ts";
import { stemsFromUnavailability } from "../nemesis/failure_classifier.ts";
import type { Nemesis } from "../nemesis/nemesis.ts";
import { internalsOf, type TestWorld } from "../simulate.ts";
import { DISK_FAILURE_CODES } from "../trace/trace_recorder.ts";

export interface Crash {
  /** The actor's name, or else its ID. */
  readonly name: string;
  readonly error: Error;
}

/** The failures that `failOnError` has raised, which `simulate()` cannot replay. */
export const EXIT_FAILURES: WeakSet<object> = new WeakSet();

/** Returns the crash that `event` reports, unless an injected fault has caused its error. */
function findCrash(event: SystemEvent, nemesis: Nemesis | undefined): Crash | undefined {
  if (event.kind !== "actor.crashed" && event.kind !== "actor.exited") return undefined;
  const reason = event.data["reason"] as ExitReason;
  if (reason.kind !== "error") return undefined;
  // A cancelled start is no crash. A replica that loses its lease cancels the starts of its keys.
  if (event.data["declined"] && !(reason.error instanceof Refusal)) return undefined;
  if (nemesis?.isDisturbed && stemsFromUnavailability(reason.error)) return undefined;
  return { name: event.name ?? String(event.actor), error: reason.error };
}

/**
 * Like {@linkcode findCrash}, for the warning of a test that does not set `failOnError`. Also ignores
 * a start that `init` has refused, and the errors that the test's own faults explain.
 */
export function findUnexpectedCrash(event: SystemEvent, testWorld: TestWorld): Crash | undefined {
  const crash = findCrash(event, internalsOf(testWorld).nemesis);
  if (crash === undefined || event.data["declined"]) return undefined;
  if (listCauses(crash.error).some(isInjectedDiskError)) return undefined;
  return stemsFromUnavailability(crash.error) && hadOwnFault(testWorld) ? undefined : crash;
}

/** A simulated disk fails with these codes only because of its rules or a fault. */
function isInjectedDiskError(error: Error): boolean {
  return error instanceof DiskError && DISK_FAILURE_CODES.includes(error.code);
}

/** Returns whether the test has injected a fault, in a run that has had no random fault. */
function hadOwnFault(testWorld: TestWorld): boolean {
  const { nemesis, simulated } = internalsOf(testWorld);
  if (nemesis !== undefined && nemesis.injected.length > 0) return false;
  const { happened } = testWorld;
  // The controls of `world.world` emit no events.
  return happened.lost > 0 || happened.crashes > 0 || simulated.resources.world.pauses > 0 ||
    Object.keys(happened).some((kind) => kind.startsWith("fault."));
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
