// The actor `a` tells `b` the numbers from 1 to `params.count`, one every 100 ms.

import { actor, child, fromModule, moduleUrl, supervisor } from "../../../src/actor.ts";
import type { SystemModule } from "../../../src/lab.ts";
import { constant } from "../../../src/testing.ts";

type Member = {
  send(n: number): void;
  take(n: number): void;
  read(): number[];
};

export const member = actor((ctx): Member => {
  const taken: number[] = [];
  return {
    send: (n) => ctx.registry.via<Member>("b").tell.take(n),
    take(n) {
      taken.push(n);
      ctx.emit("<took>", { n });
    },
    read: () => taken,
  };
});

const start = fromModule<typeof member>(moduleUrl("./ticker.ts", import.meta.url), "member");

export const options: SystemModule["options"] = {
  latency: constant(30),
  startLatency: constant(1),
};

export const root: SystemModule["root"] = supervisor(
  { intensity: 100 },
  ["a", "b"].map((name) => child({ id: name, name, start, placement: "thread" })),
);

export const work: SystemModule["work"] = async ({ registry, params, sleep }) => {
  for (let n = 1; n <= Number(params["count"]); n++) {
    registry.via<Member>("a").tell.send(n);
    await sleep(Number(params["gap"] ?? 100));
  }
};

const read: NonNullable<SystemModule["checks"]>[string] = ({ registry }) =>
  registry.via<Member>("b").ask.read();

export const checks: SystemModule["checks"] = {
  async unique(run) {
    const taken = await read(run) as number[];
    return new Set(taken).size === taken.length;
  },
  async ordered(run) {
    const taken = [...new Set(await read(run) as number[])];
    return taken.every((n, i) => i === 0 || n > taken[i - 1]!);
  },
};
