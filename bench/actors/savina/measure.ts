// Runs one workload several times on one runtime, and prints the CPU milliseconds of each run.

import assert from "node:assert/strict";
import { createRequire } from "node:module";
import process from "node:process";
import type { ActorContext, ActorRef, Protocol } from "../../../src/actor.ts";
import { type Init, type Ref, type Runtime, WORKLOADS } from "./workloads.ts";

const RUNS = 5;

interface NactMessage {
  readonly method: string;
  readonly argument: unknown;
}

/** The part of nact that is used here. */
interface Nact {
  start(): Ref;
  spawn(parent: Ref, handle: (state: void, message: NactMessage) => void, name: string): Ref;
  dispatch(to: Ref, message: NactMessage): void;
  stop(ref: Ref): void;
}

async function loadTroupe(): Promise<Runtime> {
  const { actor, createSystem } = await import("../../../src/actor.ts");
  const system = await createSystem();
  return {
    define<A>(init: Init<A>) {
      const definition = actor(init as Init<unknown>);
      return (ctx, argument, then) =>
        void (ctx as ActorContext).spawn(definition, argument).then(then);
    },
    start: (init) => system.spawn(actor(init)),
    self: (ctx) => (ctx as ActorContext).self,
    stop: (ctx) => (ctx as ActorContext).stop(),
    tell: (ref, method, argument) => (ref as ActorRef<Protocol>).tell[method]!(argument),
  };
}

function loadNact(): Runtime {
  const nact: Nact = createRequire(import.meta.url)("nact");
  const system = nact.start();
  const self = (ctx: object): Ref => (ctx as { self: Ref }).self;
  let spawned = 0;
  function spawn<A>(parent: Ref, init: Init<A>, argument: A): Ref {
    const handle = (_state: void, message: NactMessage): void =>
      void methods[message.method]!(message.argument);
    const ctx = { self: nact.spawn(parent, handle, `actor-${++spawned}`) };
    const methods = init(ctx, argument);
    return ctx.self;
  }
  return {
    define: (init) => (ctx, argument, then) => then(spawn(self(ctx), init, argument)),
    start: (init) => Promise.resolve(spawn(system, init, undefined)),
    self,
    stop: (ctx) => nact.stop(self(ctx)),
    tell: (ref, method, argument) => nact.dispatch(ref, { method, argument }),
  };
}

const [runtimeName, workloadName] = process.argv.slice(2);
const runtime = runtimeName === "nact" ? loadNact() : await loadTroupe();
const { size, create } = WORKLOADS[workloadName!]!;
const times: number[] = [];
for (let run = 0; run < RUNS; run++) {
  const before = process.cpuUsage();
  const { promise, resolve } = Promise.withResolvers<number>();
  runtime.tell(await runtime.start(create(runtime, size, resolve)), "go");
  assert.equal(await promise, size);
  const { user, system } = process.cpuUsage(before);
  times.push((user + system) / 1_000);
}
console.log(JSON.stringify(times));
process.exit(0);
