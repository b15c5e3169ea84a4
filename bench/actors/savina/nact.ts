import { createRequire } from "node:module";
import {
  type Init,
  type Job,
  type Operations,
  type Ref,
  type Runner,
  whenReached,
  WORKLOADS,
} from "./workloads.ts";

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

export function runOnNact({ name, size }: Job): Runner {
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
  const operations: Operations = {
    define: (init) => (ctx, argument, then) => then(spawn(self(ctx), init, argument)),
    self,
    stop: (ctx) => nact.stop(self(ctx)),
    tell: (ref, method, argument) => nact.dispatch(ref, { method, argument }),
  };
  return () =>
    new Promise((resolve) => {
      const first = WORKLOADS[name]!.create(operations, size, whenReached(size, resolve));
      operations.tell(spawn(system, first, undefined), "go");
    });
}
