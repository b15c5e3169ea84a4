// A busy system for dense faults: `writer` sends a number every 10 ms, and `ledger` saves it.

import {
  actor,
  child,
  fromModule,
  moduleUrl,
  type Registry,
  supervisor,
} from "../../../src/actor.ts";
import type { SystemModule } from "../../../src/lab.ts";

export type LedgerParams = {
  /** Whether the ledger confirms a number just before the write that saves it has finished. */
  readonly confirmsEarly?: boolean;
  /** Whether the writer crashes if the ledger does not reply in time. */
  readonly letsItCrash?: boolean;
  readonly intensity?: number;
  readonly neverCrash?: readonly string[];
  readonly unorderedLinks?: boolean;
};

type Ledger = { save(n: number): Promise<void>; read(): number[] };
type Writer = { confirm(n: number): void; read(): number[] };

export const ledger = actor(async (ctx, { confirmsEarly }: LedgerParams): Promise<Ledger> => {
  const saved = await ctx.store<number[]>("/data/ledger.json", []);
  return {
    async save(n) {
      const saving = saved.set([...saved.value, n]);
      if (!confirmsEarly) await saving;
      ctx.registry.via<Writer>("writer").tell.confirm(n);
      await saving;
    },
    read: () => [...saved.value],
  };
});

export const writer = actor((ctx, { letsItCrash }: LedgerParams): Writer => {
  const confirmed: number[] = [];
  const { ask, tell } = ctx.registry.via<Ledger>("ledger").with({ timeout: 20 });
  const send = async (): Promise<void> => {
    if (letsItCrash) await ask.save(Date.now());
    else tell.save(Date.now());
    ctx.after(10, send);
  };
  ctx.after(10, send);
  return { confirm: (n) => void confirmed.push(n), read: () => confirmed };
});

export function createRoot(args: LedgerParams) {
  const self = moduleUrl("./ledger.ts", import.meta.url);
  return supervisor(
    { intensity: args.intensity ?? 1_000 },
    ["ledger", "writer"].map((name) =>
      child({
        id: name,
        name,
        start: fromModule<typeof ledger>(self, name),
        args,
        placement: "thread",
      })
    ),
  );
}

export const root: SystemModule["root"] = ({ params }) => createRoot(params);

export const options: SystemModule["options"] = ({ params }) => {
  const { neverCrash = [], unorderedLinks = false }: LedgerParams = params;
  return { neverCrash, unorderedLinks };
};

export async function areKept(registry: Registry): Promise<boolean> {
  const confirmed = await registry.via<Writer>("writer").ask.read();
  const saved = await registry.via<Ledger>("ledger").ask.read();
  return confirmed.every((n) => saved.includes(n));
}

export const checks: SystemModule["checks"] = { kept: ({ registry }) => areKept(registry) };
