// Changes the depth of captured stack traces for the duration of one call.

/**
 * Calls `capture` while stack traces are limited to `frames` frames. If the program has frozen
 * `Error`, the limit stays as it is: unlike an assignment, `Reflect.set` does not throw then.
 */
export function withStackLimit<T>(frames: number, capture: () => T): T {
  const limit = Reflect.get(Error, "stackTraceLimit");
  Reflect.set(Error, "stackTraceLimit", frames);
  try {
    return capture();
  } finally {
    Reflect.set(Error, "stackTraceLimit", limit);
  }
}
