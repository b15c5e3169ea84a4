// Refuses a time zone for a single thread, which the runtimes would ignore.

import process from "node:process";
import { InvalidOptionError } from "../../errors.ts";
import { isPermitted } from "../core/permissions.ts";
import { attempt } from "../../util/attempt.ts";

/** @throws InvalidOptionError if `zone`, a thread's `TZ`, is not the time zone of the process */
export function checkTimeZone(zone: string | undefined): void {
  if (zone === undefined) return;
  if (isPermitted({ name: "env", variable: "TZ" }) && zone === process.env["TZ"]) return;
  const own = resolveZone(undefined);
  if (own !== undefined && own === resolveZone(zone)) return;
  throw new InvalidOptionError("worker.env.TZ", zone, "the time zone of the process", {
    hint: "All threads share one time zone. Set TZ for the process, or pass timeZone to Intl.",
  });
}

/** Returns the canonical name of `timeZone`, or undefined if it is unknown. */
function resolveZone(timeZone: string | undefined): string | undefined {
  return attempt(() => new Intl.DateTimeFormat("en", { timeZone }).resolvedOptions().timeZone);
}
