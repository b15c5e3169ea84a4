// Random faults find bugs that need a fault, and raise no false alarm for the fixed services.
// `TROUPE_FAULT_SEEDS=1000` runs every fixed service with more seeds.
import assert from "node:assert/strict";
import process from "node:process";
import { test } from "node:test";
import { everySeed } from "../../../src/testing.ts";
import * as services from "./services/faulty.ts";
import { budget } from "../../support/budget.ts";

const SEEDS = Number(process.env["TROUPE_FAULT_SEEDS"] ?? budget(6, 1_000));

const BUGS: Readonly<
  Record<keyof typeof services, [message: RegExp, foundWithin: number]>
> = {
  retryWithoutKey: [/charged twice/, 300],
  leaseWithoutFencing: [/increment was lost/, 300],
  lostUpdate: [/update was lost/, 1_000],
  aba: [/applied twice/, 1_000],
  reorderedUpdates: [/back in time/, 1_000],
  ackBeforeSync: [/not linearizable/, 1_000],
  staleCacheAfterRestart: [/not linearizable/, 1_000],
  orphanedLock: [/"work" .* timed out/, 1_000],
};

for (const [name, [message, foundWithin]] of Object.entries(BUGS)) {
  const search = (seeds: number, isFixed: boolean): Promise<void> => {
    const { test, options } = services[name as keyof typeof services](isFixed);
    // Shrinking costs many runs, and random_faults.test.ts covers it.
    return everySeed(seeds, test, { faults: true, shrink: false, onDone() {}, ...options });
  };

  test(`random faults expose ${name} within ${foundWithin} seeds`, async () => {
    await assert.rejects(search(foundWithin, false), (error: Error) => {
      assert.match(error.message, message);
      assert.match(error.message, /\nInjected faults:\n/);
      return true;
    });
  });

  test(`the fixed ${name} passes ${SEEDS} seeds`, () => search(SEEDS, true));
}
