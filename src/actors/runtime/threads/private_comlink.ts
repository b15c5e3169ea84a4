// A copy of comlink that the application cannot affect. comlink keeps its transfer handlers in a
// variable of its module, and takes the ID of each call from `Math.random()`.

import type * as Comlink from "comlink";
// An application imports another file of the package, and therefore another instance of the module.
// @ts-ignore The package has no declarations for this file.
import * as minified from "comlink/dist/esm/comlink.min.mjs";

export const comlink: typeof Comlink = minified;

/** The program's `Math.random`, while {@linkcode withCountedIds} has replaced it. */
let programRandom: PropertyDescriptor | undefined;
let count = 0;

/** comlink multiplies each number by `Number.MAX_SAFE_INTEGER`, and rounds the product down. */
const COUNTER: PropertyDescriptor = { value: () => ++count / 2 ** 52 };

/**
 * Makes the comlink call in `fn` take its ID from a counter, because the program may have mocked or
 * seeded `Math.random()`. `fn` must call {@linkcode restoreRandom} before it runs any other code.
 */
export function withCountedIds<T>(fn: () => T): T {
  programRandom = Object.getOwnPropertyDescriptor(Math, "random");
  Reflect.defineProperty(Math, "random", COUNTER);
  try {
    return fn();
  } finally {
    restoreRandom();
  }
}

export function restoreRandom(): void {
  if (programRandom !== undefined) Reflect.defineProperty(Math, "random", programRandom);
  programRandom = undefined;
}
