// Creates a swarm in virtual time, for the tests of the download's rules.
import type { SwarmOptions } from "../../../../../src/p2p/sharing/download/options.ts";
import { Swarm } from "../../../../../src/p2p/sharing/download/swarm.ts";
import { virtualClock } from "../../virtual_clock.ts";

/** Returns a virtual clock that also knows its pending timers. */
export function createTime() {
  const base = virtualClock();
  const timers = new Set<Disposable>();
  const clock = {
    ...base,
    setTimeout(fn: () => void, ms: number) {
      const timer = base.setTimeout(() => (timers.delete(timer), fn()), ms);
      timers.add(timer);
      return { [Symbol.dispose]: () => (timers.delete(timer), timer[Symbol.dispose]()) };
    },
  };
  const after = <T>(ms: number, value?: T) =>
    new Promise<T>((resolve) => base.setTimeout(() => resolve(value as T), ms));
  return { clock, timers, after, pass: (ms: number) => clock.run(after(ms)) };
}

/** The default random numbers keep the order of the holders, and add no jitter. */
export function createSwarm(
  holders: string,
  more: Partial<SwarmOptions> = {},
  time = createTime(),
) {
  const random = { below: (count: number) => count - 1, next: () => 0 };
  const options = { clock: time.clock, random, holders: [...holders], ...more } as SwarmOptions;
  return { ...time, swarm: new Swarm(options) };
}

export function errorWith(code: string): Error {
  return Object.assign(new Error(code), { code });
}

export function never(): Promise<never> {
  return new Promise(() => {});
}
