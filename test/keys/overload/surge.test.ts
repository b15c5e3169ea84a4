// The limit on a surge, applied to a model of a service that advances in ticks of 100 ms.

import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Surge, SURGE_MESSAGES } from "../../../src/keys/overload/surge.ts";

const TICK_MS = 100;
const TIMEOUT_MS = 5_000;

interface Service {
  /** Returns the number of calls that arrive in a tick. */
  arrivals(tick: number): number;
  /** Returns how many of the `open` calls finish in a tick. */
  finishes(open: number): number;
}

/** Overloads a service until its calls are limited, and then runs `service` for a minute. */
function runAfterOverload(service: Service): { endedAfterMs: number; mostOpen: number } {
  let [now, open, mostOpen] = [0, SURGE_MESSAGES, 0];
  const surge = new Surge(() => open, [], now);
  const sheds = (): boolean => surge.sheds("key", "work", TIMEOUT_MS, open);
  function advance({ arrivals, finishes }: Service, tick: number): boolean {
    for (let left = arrivals(tick); left > 0 && !sheds(); left--) {
      surge.admitted("work", TIMEOUT_MS);
      open++;
    }
    mostOpen = Math.max(mostOpen, open);
    for (let left = Math.min(open, finishes(open)); left > 0; left--) {
      surge.finished("key");
      open--;
    }
    now += TICK_MS;
    return surge.sample(now, open);
  }
  for (let tick = 0; tick < 20; tick++) advance({ arrivals: () => 300, finishes: () => 20 }, tick);
  assert.ok(sheds());
  [open, mostOpen] = [0, 0];
  for (let tick = 0; tick < 600; tick++) {
    if (!advance(service, tick)) return { endedAfterMs: tick * TICK_MS, mostOpen };
  }
  return { endedAfterMs: Infinity, mostOpen };
}

describe("the limit on a surge", () => {
  it("ends although the parallel calls of the normal load exceed it", () => {
    const service = { arrivals: () => 500, finishes: (open: number) => Math.ceil(open / 20) };
    assert.ok(runAfterOverload(service).endedAfterMs <= 35_000);
  });

  it("ends although waves exceed it, even if they are a small part of the load", () => {
    const arrivals = (tick: number): number => tick % 40 === 0 ? 10_000 : 500;
    assert.ok(runAfterOverload({ arrivals, finishes: () => 2_000 }).endedAfterMs <= 35_000);
  });

  it("at most doubles while the overload lasts", () => {
    const { mostOpen } = runAfterOverload({ arrivals: () => 600, finishes: () => 200 });
    assert.ok(mostOpen <= 2 * SURGE_MESSAGES + 1, `${mostOpen} calls were open`);
  });
});
