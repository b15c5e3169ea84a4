import { createRequire } from "node:module";
import { type Contestant, createOrder, type Order, sumOf } from "./workloads.ts";

type Ref = object;

/** The part of nact that is used here. Its own type declarations cover less. */
interface Nact {
  start(): Ref;
  spawn<S, M>(
    parent: Ref,
    handle: (state: S | undefined, message: M, ctx: { self: Ref }) => S,
    name: string,
  ): Ref;
  dispatch(to: Ref, message: unknown): void;
  query(to: Ref, message: (sender: Ref) => unknown, timeout: number): Promise<number>;
  stop(ref: Ref): void;
}

interface Call {
  readonly kind: "echo" | "idOf";
  readonly value: number | Order;
  readonly sender: Ref;
}

const { dispatch, query, spawn, start, stop }: Nact = createRequire(import.meta.url)("nact");
const system = start();
const idleActors: Ref[] = [];
let spawned = 0;

/** nact's own random names have 32 bits, so they sometimes collide among 10,000 siblings. */
function nextName(): string {
  return `actor-${++spawned}`;
}

function call(ref: Ref, kind: Call["kind"], value: Call["value"]): Promise<number> {
  return query(ref, (sender): Call => ({ kind, value, sender }), 5_000);
}

function spawnCounter(): Ref {
  return spawn<number, Call>(system, (sum = 0, { kind, value, sender }) => {
    dispatch(sender, kind === "idOf" ? (value as Order).id : value);
    return sum;
  }, nextName());
}

function spawnSkynetNode(parent: Ref, first: number, size: number): void {
  const ref = spawn<{ sum: number; left: number }, number | "start">(
    parent,
    (state = { sum: 0, left: 10 }, value, { self }) => {
      if (value === "start" && size > 1) {
        for (let i = 0; i < 10; i++) spawnSkynetNode(self, first + i * size / 10, size / 10);
        return state;
      }
      state.sum += value === "start" ? first : value;
      if (size === 1 || --state.left === 0) {
        dispatch(parent, state.sum);
        stop(self);
      }
      return state;
    },
    nextName(),
  );
  dispatch(ref, "start");
}

export const contestant: Contestant = {
  spawnStop: () => (n) =>
    sumOf(n, async () => {
      const ref = spawnCounter();
      const one = await call(ref, "echo", 1);
      stop(ref);
      return one;
    }),
  idle: () => (n) =>
    sumOf(n, () => {
      const ref = spawnCounter();
      idleActors.push(ref);
      return call(ref, "echo", 1);
    }),
  skynet: () => (n) =>
    new Promise((resolve) => {
      spawnSkynetNode(spawn<void, number>(system, (_state, sum) => resolve(sum), nextName()), 0, n);
    }),
  ask() {
    const ref = spawnCounter();
    return (n) => sumOf(n, (i) => call(ref, "echo", i));
  },
  askObject() {
    const ref = spawnCounter();
    return (n) => sumOf(n, (i) => call(ref, "idOf", createOrder(i)));
  },
};
