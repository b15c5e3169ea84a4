// Finds listeners for event kinds that are never emitted.

import { InvalidOptionError } from "../../../errors.ts";
import { editDistance } from "../../../util/text.ts";
import { warnOnce } from "../../../validate.ts";

/** The families of kinds that applications are unlikely to use for their own events. */
const OWN_FAMILY = /^(actor|deadletter|election|peer|singleton|supervisor|tracker)\b/;
/** Shorter words are too often close to another word, as `gone` is to `done`. */
const MIN_LONG_WORD_LENGTH = 6;

/**
 * Checks the kind of a new listener. A kind that resembles one of `builtIn` causes only a warning if
 * the application's own actors can emit it.
 *
 * @throws InvalidOptionError if `kind` is a pattern, or a misspelling that no actor can emit
 */
export function checkKind(kind: string, builtIn: readonly string[], hasOwnActors: boolean): void {
  const advice = adviseOnKind(kind, builtIn);
  if (advice === undefined) return;
  const message = `troupe emits no event ${JSON.stringify(kind)}. ${advice}`;
  if (hasOwnActors && !kind.includes("*")) return warnOnce(message);
  throw new InvalidOptionError("kind", kind, "an event kind", { message });
}

/** Returns undefined if `kind` is built in, or could be one of the application's own kinds. */
export function adviseOnKind(kind: string, builtIn: readonly string[]): string | undefined {
  if (kind === "*" || builtIn.includes(kind)) return undefined;
  if (kind.includes("*")) return 'Patterns are not supported. Listen for "*", and test event.kind.';
  const [meant] = builtIn.filter((known) => isMisspelling(kind, known))
    .sort((a, b) => editDistance(kind, a) - editDistance(kind, b));
  return meant && `Did you mean "${meant}"?`;
}

/**
 * Applications have kinds that resemble built-in ones, such as `task.expired`, `jobs.failed` and
 * `message.send`. So outside troupe's own families, only a slip inside a long word counts.
 */
function isMisspelling(kind: string, known: string): boolean {
  const [word, knownWord] = [lastWord(kind), lastWord(known)];
  if (word[0] !== knownWord[0] || kind[0] !== known[0]) return false;
  const isLong = knownWord.length >= MIN_LONG_WORD_LENGTH;
  if (OWN_FAMILY.test(known)) {
    // Such as `actor.exit` and `supervisor.restarted`.
    const hasOtherEnding = isLong && (known.startsWith(kind) || kind.startsWith(known));
    return editDistance(kind, known) <= (hasOtherEnding ? 2 : 1);
  }
  const isSameFamily = kind.startsWith(known.slice(0, -knownWord.length));
  return isLong && isSameFamily && kind.at(-1) === known.at(-1) && editDistance(kind, known) === 1;
}

function lastWord(kind: string): string {
  return kind.slice(kind.search(/[^.:]*$/));
}
