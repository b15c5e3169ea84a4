// A payment in two steps on one thread. Money is lost if the teller crashes between them.

import { actor, child, supervisor } from "../../../src/actor.ts";
import type { SystemModule } from "../../../src/lab.ts";

type Ledger = { add(amount: number): void; total(): number };
type Teller = { pay(): Promise<void> };

const ledger = actor((): Ledger => {
  let total = 0;
  return { add: (amount) => void (total += amount), total: () => total };
});

const teller = actor((ctx): Teller => ({
  async pay() {
    await ctx.registry.via<Ledger>("ledger").ask.add(-1);
    await ctx.registry.via<Ledger>("ledger").ask.add(1);
  },
}));

export const root: SystemModule["root"] = supervisor({ intensity: 1_000 }, [
  child({ id: "ledger", name: "ledger", start: ledger }),
  child({ id: "teller", name: "teller", start: teller }),
]);

export const options: SystemModule["options"] = { neverCrash: ["ledger"] };

export const work: SystemModule["work"] = (run) =>
  run.workload({ clients: [run.registry.via<Teller>("teller")], operations: { pay: () => [] } });

export const checks: SystemModule["checks"] = {
  conserved: async ({ registry }) => await registry.via<Ledger>("ledger").ask.total() === 0,
};
