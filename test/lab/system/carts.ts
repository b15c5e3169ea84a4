// Counters that are keys, and lose their sums in a crash. `params.spared` goes into `neverCrash`.

import { actor, keyed, supervisor } from "../../../src/mod.ts";
import type { SystemRun, SystemSetup } from "../../../src/lab.ts";
import { assertLinearizable, counter } from "../../../src/testing.ts";

type Counter = { add(n: number): number };

const start = actor(() => {
  let sum = 0;
  return { add: (n: number) => sum += n };
});
const carts = keyed({ name: "cart", start });

export const root = supervisor({ intensity: 1_000 }, [carts]);

export const options = ({ params }: SystemSetup) => ({ neverCrash: [params["spared"]] });

export function work({ registry, workload }: SystemRun) {
  return workload<Counter>({
    clients: [registry.via(carts, "ada")],
    operations: { add: () => [1] },
  });
}

export const checks = {
  linearizable: (run: SystemRun) => assertLinearizable(run.history.operations, counter()),
};
