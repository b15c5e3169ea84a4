import type { ActorDefinition } from "../../../src/actor.ts";
import { actor, createSystem, dynamicSupervisor } from "../../../src/actor.ts";
import { type Contestant, createOrder, type Order, sumOf } from "./workloads.ts";

type Adder = { add(value: number): void };

const system = await createSystem({ onCrash: false });
const idleActors: unknown[] = [];

const counter = actor(() => {
  let sum = 0;
  return {
    add: (n: number) => void (sum += n),
    total: () => sum,
    reset: () => void (sum = 0),
    echo: (n: number) => n,
    idOf: (order: Order) => order.id,
  };
});

const skynetNode: ActorDefinition<[number, number], Adder> = actor((ctx, [first, size]) => {
  let [sum, left] = [0, 10];
  const report = (value: number): void => {
    ctx.refTo<Adder>(ctx.parent!).tell.add(value);
    ctx.stop();
  };
  ctx.post(() => {
    if (size === 1) return report(first);
    for (let i = 0; i < 10; i++) void ctx.spawn(skynetNode, [first + i * size / 10, size / 10]);
  });
  return {
    add(value: number) {
      sum += value;
      if (--left === 0) report(sum);
    },
  };
});

export const contestant: Contestant = {
  spawnStop: () => (n) =>
    sumOf(n, async () => {
      const ref = await system.spawn(counter);
      const one = await ref.ask.echo(1);
      await system.stop(ref);
      return one;
    }),
  idle: () => (n) =>
    sumOf(n, async () => {
      const ref = await system.spawn(counter);
      idleActors.push(ref);
      return await ref.ask.echo(1);
    }),
  skynet: () => (n) =>
    new Promise((add) => {
      void system.spawn(actor((ctx) => {
        void ctx.spawn(skynetNode, [0, n]);
        return { add };
      }));
    }),
  async ask() {
    const ref = await system.spawn(counter);
    return (n) => sumOf(n, (i) => ref.ask.echo(i));
  },
  async askObject() {
    const ref = await system.spawn(counter);
    return (n) => sumOf(n, (i) => ref.ask.idOf(createOrder(i)));
  },
  restart: () => async (n) => {
    let starts = 0;
    let finish: () => void;
    const finished = new Promise<void>((resolve) => (finish = resolve));
    const start = actor((ctx) => {
      if (starts++ === n) finish();
      else ctx.selfAs<{ crash(): void }>().tell.crash();
      return {
        crash() {
          throw new Error("boom");
        },
      };
    });
    const parent = await system.spawn(
      dynamicSupervisor({ intensity: n, periodMs: 1_000 }, { start }),
    );
    await parent.ask.startChild(undefined);
    await finished;
    await system.stop(parent);
    return starts - 1;
  },
};
