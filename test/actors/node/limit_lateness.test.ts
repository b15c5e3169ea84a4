import assert from "node:assert/strict";
import { test } from "node:test";
import { limitLateness } from "../../../src/actors/node/deadline_clock.ts";

/** Timers that fire when the test says so. */
class ManualTimers {
  readonly pending = new Set<{ fn: () => void; ms: number }>();

  setTimeout(fn: () => void, ms: number): Disposable {
    const timer = { fn, ms };
    this.pending.add(timer);
    return { [Symbol.dispose]: () => void this.pending.delete(timer) };
  }

  /** Returns the delay of the timer that fired. */
  fire(): number {
    const [timer] = this.pending;
    this.pending.delete(timer);
    timer.fn();
    return timer.ms;
  }
}

for (const isStuck of [true, false]) {
  test(`a deadline that is ${isStuck ? "stuck" : "late"} fires once, and leaves no timer`, () => {
    const [deadlines, clock] = [new ManualTimers(), new ManualTimers()];
    let fired = 0;
    limitLateness(deadlines, clock, 50).setTimeout(() => fired++, 100);
    assert.deepEqual([clock.fire(), fired], [100, 0]);
    assert.equal((isStuck ? clock : deadlines).fire(), isStuck ? 50 : 100);
    assert.deepEqual([fired, deadlines.pending.size, clock.pending.size], [1, 0, 0]);
  });
}
