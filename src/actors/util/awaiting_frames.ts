// Puts the functions that await a failed call in the stack of its error.
//
// Such an error arises in a timer or another thread, and capturing a stack for each call would be
// too slow. Instead, V8 finds the awaiting functions after the failure: it follows the promises that
// depend on the running promise callback. It stops at a promise that has several handlers.

import { isError } from "./is_error.ts";
import { withStackLimit } from "./stack_limit.ts";

/** Added to `Error.stackTraceLimit`, because troupe's and the platform's frames come first. */
const EXTRA_FRAMES = 6;
const FRAME = /^\s+at /;
const PLATFORM_FRAME = /[ (](node:|ext:|<anonymous>\)$)/;
const RESOLVED = Promise.resolve();

/** The frames that were last added to each error. */
const addedFrames = new WeakMap<Error, string>();
const createdWithFrames = new WeakSet<object>();

/** The functions that settle one promise. */
export interface Resolvers {
  /** Must be the promise's own function, because V8 cannot follow a wrapper. */
  readonly resolve: (value: never) => void;
  readonly reject: (error: Error) => void;
}

/**
 * Rejects a promise from a callback in which a new error gets the frames of the awaiting functions.
 * This takes one microtask, so a promise that is settled later could overtake the rejection.
 */
export function rejectWithAwaitingFrames(
  { resolve, reject }: Resolvers,
  createError: () => Error,
): void {
  const fail = (): void => {
    const error = withStackLimit(findFrameLimit(), createError);
    createdWithFrames.add(error);
    reject(error);
  };
  leadTo(RESOLVED.then(fail), resolve);
}

/** Returns whether `error` comes from {@linkcode rejectWithAwaitingFrames}. */
export function hasAwaitingFrames(error: unknown): boolean {
  return createdWithFrames.has(error as object);
}

/**
 * Appends the frames of the awaiting functions to the stack of an existing error. They replace the
 * frames of an earlier call, so an error that several calls share does not grow. Never throws.
 *
 * Call this function from a promise callback, or from an async function after an `await`.
 */
export function addAwaitingFrames(error: unknown): void {
  try {
    // A call that is shed under overload must cost less than serving it.
    if (!isError(error) || Object(error).code === "overloaded") return;
    const own = readOwnStack(error);
    const frames = captureFrames().filter((frame) => !own.includes(frame)).join("");
    if (frames === "") return;
    if ("Deno" in globalThis) forgetCallSites(error);
    error.stack = own + frames;
    addedFrames.set(error, frames);
  } catch {
    // The error is frozen, or the program's `Error.prepareStackTrace` threw or returned no string.
  }
}

/**
 * Lets V8 continue from the promise of a callback to the promise of `resolve`. The callback must
 * settle that promise, so that `resolve` has no effect.
 */
export function leadTo(callbackResult: Promise<void>, resolve: Resolvers["resolve"]): void {
  void callbackResult.then(resolve as () => void);
}

/**
 * A promise that a callback returns gets its handlers one microtask later. An async function that a
 * callback calls must therefore await this before it looks for the awaiting functions.
 */
export function untilAdopted(): Promise<void> {
  return RESOLVED.then();
}

/** Returns the stack without added frames. An error from another machine has no stack. */
function readOwnStack(error: Error): string {
  const { stack = String(error) } = error;
  const added = addedFrames.get(error) ?? "";
  return stack.endsWith(added) ? stack.slice(0, stack.length - added.length) : stack;
}

/** Returns the frames below `addAwaitingFrames`, each preceded by a line break. */
function captureFrames(): string[] {
  const site = { stack: "" };
  withStackLimit(
    findFrameLimit(),
    () => Reflect.get(Error, "captureStackTrace")?.(site, addAwaitingFrames),
  );
  return site.stack.split("\n").filter((line) => FRAME.test(line) && !PLATFORM_FRAME.test(line))
    .map((line) => `\n${line}`);
}

/** Returns 0 if the program has turned stack traces off. */
function findFrameLimit(): number {
  const limit = Number(Reflect.get(Error, "stackTraceLimit"));
  return limit > 0 ? limit + EXTRA_FRAMES : 0;
}

/** Deno prints the `stack` of an uncaught error only if it has recorded no call sites for it. */
function forgetCallSites(error: Error): unknown {
  withStackLimit(0, () => Reflect.get(Error, "captureStackTrace")?.(error));
  // Deno records the call sites when it formats the stack.
  return error.stack;
}
