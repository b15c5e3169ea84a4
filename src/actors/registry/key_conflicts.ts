// Calls to a name such as "user/index" reach a key if "user" is a `keyed()` child, so the registry
// refuses the later of the two names. It then replies with the record of the earlier one.

import { AlreadyRegisteredError } from "../errors.ts";
import { isRouter, type JoinRecord, type NameRecord } from "./wire.ts";

type Registration = NameRecord | JoinRecord;

export function isKeyConflict(claim: Registration, answer: Registration): boolean {
  return "name" in claim && "name" in answer && claim.name !== answer.name;
}

/** @throws AlreadyRegisteredError if the registry has refused `claim` because of another name */
export function checkKeyConflict(claim: Registration, answer: Registration): void {
  if (!isKeyConflict(claim, answer)) return;
  const [own, other] = [claim, answer] as [NameRecord, NameRecord];
  const [router, hidden] = isRouter(own) ? [own, other] : [other, own];
  const error = new AlreadyRegisteredError(own.name, other.id);
  const message = `Cannot register "${own.name}", because calls to "${hidden.name}" would reach ` +
    `a key of the keyed() child "${router.name}" instead of the actor with that name. ` +
    "Rename one of them.";
  throw Object.assign(error, {
    message,
    stack: error.stack?.replace(error.message, () => message),
  });
}
