// An actor that renews a lease, and notes whether it ever trusts one that has expired.

import { actor, child, fromModule, moduleUrl, supervisor } from "../../../src/actor.ts";
import type { SystemModule } from "../../../src/lab.ts";

type Grantor = { renew(): void; log(at: number): void };
type Holder = { wasMisled(): boolean };

const LEASE_MS = 50;

export const grantor = actor((): Grantor => ({ renew() {}, log() {} }));

export const holder = actor((ctx, { usesWallClock }: { usesWallClock?: boolean }): Holder => {
  const { ask, tell } = ctx.registry.via<Grantor>("grantor").with({ timeout: 5 });
  const read = (): number => usesWallClock ? Date.now() : performance.now();
  let [believedEnd, trueEnd] = [-Infinity, -Infinity];
  let wasMisled = false;
  const tick = async (): Promise<void> => {
    wasMisled ||= read() < believedEnd && performance.now() > trueEnd + 1;
    tell.log(Date.now());
    const ends: [number, number] = [read() + LEASE_MS, performance.now() + LEASE_MS];
    await ask.renew().then(() => [believedEnd, trueEnd] = ends, () => {});
    ctx.after(10, tick);
  };
  ctx.after(10, tick);
  return { wasMisled: () => wasMisled };
});

export const root: SystemModule["root"] = ({ params }) => {
  const self = moduleUrl("./leases.ts", import.meta.url);
  return supervisor(
    { intensity: 1_000 },
    ["grantor", "holder"].map((name) =>
      child({
        id: name,
        name,
        start: fromModule<typeof holder>(self, name),
        args: params,
        placement: "thread",
      })
    ),
  );
};

export const options: SystemModule["options"] = ({ params }) => ({
  maxClockDrift: Number(params["drift"] ?? 0),
});

export const checks: SystemModule["checks"] = {
  safe: async ({ registry }) => !await registry.via<Holder>("holder").ask.wasMisled(),
};
