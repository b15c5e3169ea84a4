/** Errors that only the end of an actor has brought upon its code. */
const late = new WeakSet<object>();

let onMarked: (() => void) | undefined;

/** Has `fn` called whenever an error is marked in this thread, in the place of the function that was given before. */
export function whenMarked(fn: () => void): void {
  onMarked = fn;
}

/** `error`, marked as one that code of an actor gets since that actor ends. */
export function sinceEnd<E extends Error>(error: E): E {
  late.add(error);
  onMarked?.();
  return error;
}

/** Whether `error`, or its cause, is marked: code went on after the end of its actor, which is nobody's crash. */
export function isSinceEnd(error: unknown): boolean {
  const { cause } = Object(error) as { readonly cause?: unknown };
  return late.has(Object(error)) || late.has(Object(cause));
}

/** `answer`, which the code of an actor that has ended may never come to await: its failure must not end the process, nor the thread. */
export function unheard<T>(answer: Promise<T>): Promise<T> {
  answer.catch((error) => {
    if (error instanceof Error) sinceEnd(error);
  });
  return answer;
}
