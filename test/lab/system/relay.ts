// The actor `a` opens, writes and closes `b` in one method, at each 100 ms until 2 s.

import assert from "node:assert/strict";
import { actor, child, fromModule, moduleUrl, supervisor } from "../../../src/actor.ts";
import type { SystemModule } from "../../../src/lab.ts";
import { constant } from "../../../src/testing.ts";

type Member = {
  go(n: number): void;
  open(): void;
  write(n: number): void;
  close(): void;
  fail(isTypeError: boolean): void;
};

export const member = actor((ctx): Member => ({
  go(n) {
    const b = ctx.registry.via<Member>("b");
    ctx.emit("begins", {});
    b.tell.open();
    b.tell.write(n);
    b.tell.close();
    ctx.emit("ends", {});
  },
  open() {},
  write: (n) => ctx.emit("written", { n }),
  close() {},
  fail(isTypeError) {
    throw isTypeError ? new TypeError("second\nline") : new RangeError("first");
  },
}));

const start = fromModule<typeof member>(moduleUrl("./relay.ts", import.meta.url), "member");

export const options: SystemModule["options"] = { latency: constant(10) };

export const root: SystemModule["root"] = supervisor(
  { intensity: 100 },
  ["a", "b"].map((name) => child({ id: name, name, start, placement: "thread" })),
);

/** `params` name the round in which a listener or `work` throws, and the seed in which `b` does. */
export const work: SystemModule["work"] = async ({ system, registry, params, seed, sleep }) => {
  const { listenerRound, workRound, errorSeed } = params;
  system.on("written", ({ data }) => assert.notEqual(data["n"], listenerRound));
  for (let n = 1; n <= 20; n++) {
    assert.notEqual(n, workRound);
    registry.via<Member>("a").tell.go(n);
    if (String(errorSeed) === String(seed) && n <= 2) registry.via<Member>("b").tell.fail(n === 2);
    await sleep(100);
  }
};
