// XState has no ask, so a reply is a callback without a timeout.

import { type AnyActorLogic, type AnyActorRef, createActor, fromCallback } from "xstate";
import { type Contestant, createOrder, type Order, sumOf } from "./workloads.ts";

interface Call {
  readonly type: "echo" | "idOf";
  readonly value: number | Order;
  reply(result: number): void;
}

interface Add {
  readonly type: "add";
  readonly value: number;
}

const idleActors: AnyActorRef[] = [];

function call(ref: AnyActorRef, type: Call["type"], value: Call["value"]): Promise<number> {
  return new Promise((reply) => ref.send({ type, value, reply }));
}

const counter = fromCallback<Call>(({ receive }) => {
  receive(({ type, value, reply }) => reply(type === "idOf" ? (value as Order).id : +value));
});

const skynetNode: AnyActorLogic = fromCallback<Add, [number, number]>(
  ({ input: [first, size], self, receive, sendBack }) => {
    let [sum, left] = [0, 10];
    const report = (value: number): void => {
      sendBack({ type: "add", value });
      // `stop()` is allowed only for a root actor.
      (self as unknown as { _stop(): void })._stop();
    };
    receive(({ value }) => {
      sum += value;
      if (--left === 0) report(sum);
    });
    if (size === 1) return report(first);
    for (let i = 0; i < 10; i++) {
      createActor(skynetNode, { parent: self, input: [first + i * size / 10, size / 10] }).start();
    }
  },
);

export const contestant: Contestant = {
  spawnStop: () => (n) =>
    sumOf(n, async () => {
      const ref = createActor(counter).start();
      const one = await call(ref, "echo", 1);
      ref.stop();
      return one;
    }),
  idle() {
    const parent = createActor(counter).start();
    return (n) =>
      sumOf(n, () => {
        const ref = createActor(counter, { parent }).start();
        idleActors.push(ref);
        return call(ref, "echo", 1);
      });
  },
  skynet: () => (n) =>
    new Promise((resolve) => {
      const root = fromCallback<Add>(({ receive }) => receive(({ value }) => resolve(value)));
      createActor(skynetNode, { parent: createActor(root).start(), input: [0, n] }).start();
    }),
  ask() {
    const ref = createActor(counter).start();
    return (n) => sumOf(n, (i) => call(ref, "echo", i));
  },
  askObject() {
    const ref = createActor(counter).start();
    return (n) => sumOf(n, (i) => call(ref, "idOf", createOrder(i)));
  },
};
