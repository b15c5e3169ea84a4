/** A stand-in for a payment provider. Replace it with calls to your provider's API. */

const MAX_LATENCY_MS = 50;

export type Charge = { reference: string; amount: number };
type Options = { idempotencyKey: string; signal: AbortSignal };

export interface Bank {
  /** Ignores a repeated `idempotencyKey`. */
  charge(charge: Charge, options: Options): Promise<void>;
  /** Reverses any charge with this reference, including one that has not arrived yet. */
  refund(reference: string, options: Options): Promise<void>;
  /** Lists the charges that have not been refunded. */
  listCharges(): Charge[];
}

/** @param failureRate the fraction of requests that fail, half of them after taking effect */
export function createBank(failureRate: number): Bank {
  const charges = new Map<string, Charge>();
  const refunded = new Set<string>();

  async function travel(signal: AbortSignal): Promise<void> {
    await new Promise((resolve) => setTimeout(resolve, MAX_LATENCY_MS * Math.random()));
    signal.throwIfAborted();
  }

  async function request(signal: AbortSignal, takeEffect: () => void): Promise<void> {
    const luck = Math.random();
    await travel(signal);
    if (luck < failureRate / 2) throw new Error("The bank is unavailable");
    takeEffect();
    await travel(signal);
    if (luck < failureRate) throw new Error("The bank's reply was lost");
  }

  return {
    charge: (charge, { idempotencyKey, signal }) =>
      request(signal, () => charges.set(idempotencyKey, charge)),
    refund: (reference, { signal }) => request(signal, () => refunded.add(reference)),
    listCharges: () => [...charges.values()].filter(({ reference }) => !refunded.has(reference)),
  };
}
