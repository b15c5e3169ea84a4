// Implements `Atomics.waitAsync` on the virtual clock.

import type { SimulatedEnvironment } from "../../ambient.ts";
import { patchFunctions, wrapFunction } from "./patch.ts";
import { nextEvent, VirtualTimer } from "./time.ts";

type SharedArray = Int32Array | BigInt64Array;

interface Waiter {
  readonly byteOffset: number;
  readonly environment: SimulatedEnvironment;
  wake(): void;
}

/** The waiters of each buffer, oldest first. A message passes a shared buffer on as it is. */
const waitersByBuffer = new WeakMap<object, Set<Waiter>>();

const { waitAsync } = Atomics as unknown as {
  waitAsync(...args: unknown[]): { readonly value: unknown };
};

function findByteOffset({ byteOffset, BYTES_PER_ELEMENT }: SharedArray, index: unknown): number {
  return byteOffset + BYTES_PER_ELEMENT * Math.trunc(Number(index ?? 0));
}

async function wait(
  environment: SimulatedEnvironment,
  array: SharedArray,
  index: unknown,
  timeoutMs: number,
): Promise<string> {
  const waiters = waitersByBuffer.getOrInsertComputed(array.buffer, () => new Set<Waiter>());
  const { promise, resolve } = Promise.withResolvers<string>();
  const end = (outcome: string): void => {
    waiters.delete(waiter);
    timer?.close();
    resolve(outcome);
  };
  const waiter = { byteOffset: findByteOffset(array, index), environment, wake: () => end("ok") };
  const timer = timeoutMs < Infinity
    ? new VirtualTimer(environment, end, ["timed-out"], timeoutMs)
    : undefined;
  waiters.add(waiter);
  const outcome = await promise;
  if (outcome === "ok") await nextEvent(environment);
  return outcome;
}

/** Wakes up to `count` simulated waiters, and returns their number. */
function notify(array: SharedArray, index: unknown, count: number): number {
  const waiters = waitersByBuffer.get(array.buffer);
  let woken = 0;
  for (const waiter of waiters ?? []) {
    if (waiter.environment.hasExited()) waiters!.delete(waiter);
    else if (woken + 1 <= count && waiter.byteOffset === findByteOffset(array, index)) {
      waiter.wake();
      woken++;
    }
  }
  return woken;
}

export function patchAtomics(): void {
  patchFunctions(Atomics, {
    waitAsync({ environment }, array, index, expected, timeout) {
      // Without a timeout, the real function only validates the arguments and compares the value.
      const atOnce = waitAsync(array, index, expected, 0);
      const timeoutMs = Number(timeout);
      if (atOnce.value === "not-equal" || timeoutMs <= 0) return atOnce;
      return { async: true, value: wait(environment, array, index, timeoutMs) };
    },
  });
  // The test can wake an actor too.
  wrapFunction(Atomics, "notify", (real) => (array, index, count = Infinity) => {
    const woken = real(array, index, count) as number;
    return woken + notify(array, index, count - woken);
  });
}
