// Keeps or reports the order of one actor's `ctx.real` calls.

/** The `ctx.real` calls of one simulated actor. */
export class RealCaller {
  /** The calls whose results have not arrived, oldest first. */
  readonly #pending = new Set<{ readonly isOrdered: boolean }>();
  #lastOrdered: { readonly dueAt: number; readonly result: Promise<unknown> } | undefined;
  readonly #onReordered: () => void;

  /** @param onReordered called if a result arrives before that of an earlier call */
  constructor(onReordered: () => void) {
    this.#onReordered = onReordered;
  }

  /**
   * Makes a call whose result is due at the virtual time `dueAt`. An ordered call takes effect and
   * settles after the earlier ordered calls.
   */
  call<T>(dueAt: number, isOrdered: boolean, start: (dueAt: number) => Promise<T>): Promise<T> {
    const previous = isOrdered ? this.#lastOrdered : undefined;
    dueAt = Math.max(dueAt, previous?.dueAt ?? 0);
    const started = start(dueAt);
    // A delay fault can hold the previous result past its due time.
    const result = previous ? started.finally(() => previous.result.catch(() => {})) : started;
    if (isOrdered) this.#lastOrdered = { dueAt, result };
    const call = { isOrdered };
    this.#pending.add(call);
    const arrive = (): void => {
      const [oldest] = this.#pending;
      if (oldest !== call && !(isOrdered && oldest!.isOrdered)) this.#onReordered();
      this.#pending.delete(call);
    };
    result.then(arrive, arrive);
    return result;
  }
}
