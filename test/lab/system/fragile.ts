// A counter whose primary copies each sum to a backup. `params` select its flaws and its clients.

import assert from "node:assert/strict";
import { actor, child, fromModule, refuse, supervisor } from "../../../src/mod.ts";
import type { SystemRun, SystemSetup } from "../../../src/lab.ts";
import { assertLinearizable, constant, counter } from "../../../src/testing.ts";

interface Params {
  /** What the primary does for good after one copy has got no reply. */
  readonly flaw?: "hangs" | "refuses";
  /** The sum above which the primary refuses. */
  readonly stock?: number;
  readonly each?: number;
  readonly timeout?: number;
  readonly pause?: number;
  /** Whether a client turns to the backup, which refuses, after a failure. */
  readonly retries?: boolean;
  readonly neverCrash?: string[];
}

export const primary = actor((ctx, { flaw, stock = Infinity }: Params) => {
  const backup = ctx.registry.via("backup").with({ timeout: flaw === "hangs" ? Infinity : 20 });
  let [sum, isBroken] = [0, false];
  return {
    async add(n: number) {
      if (isBroken) return refuse("no leader");
      if (sum >= stock) return refuse("sold out");
      try {
        await backup.ask["copy"]!(sum + n);
      } catch {
        isBroken = flaw === "refuses";
        return refuse("no backup");
      }
      return sum += n;
    },
  };
});

export const backup = actor(() => ({ copy() {}, add: () => refuse("not the primary") }));

export const bystander = actor(() => ({}));

export const root = ({ params }: SystemSetup) =>
  supervisor(
    { intensity: 1_000 },
    ["backup", "primary", "bystander"].map((name) => {
      const start = fromModule<typeof primary>(new URL(import.meta.url), name);
      return child({ id: name, name, start, args: params, placement: "thread" });
    }),
  );

export const options = ({ params }: SystemSetup) => ({
  latency: constant(2),
  neverCrash: (params as Params).neverCrash ?? [],
});

export function work({ registry, workload, params }: SystemRun) {
  const { each, timeout = 50, pause = 20, retries }: Params = params;
  const find = (name: string) => registry.via<{ add(n: number): number }>(name).with({ timeout });
  const add = (n: number) => find("primary").ask.add(n).catch(() => find("backup").ask.add(n));
  return workload<{ add(n: number): number }>({
    clients: [retries ? { name: undefined, ask: { add } } : find("primary")],
    operations: { add: () => [1] },
    pause,
    ...(each !== undefined && { each }),
  });
}

export const checks = {
  linearizable: (run: SystemRun) => assertLinearizable(run.history.operations, counter()),
  /** The history of a primary that only refuses must keep no operation without a reply. */
  omitsRefusals({ history, params }: SystemRun) {
    if (params["retries"] && params["stock"]) {
      assert.equal(history.operations.length, params["stock"]);
    }
  },
};
