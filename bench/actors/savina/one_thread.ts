import {
  actor,
  type ActorContext,
  type ActorRef,
  type ActorSystem,
  type Protocol,
} from "../../../src/actor.ts";
import {
  type Init,
  type Job,
  type Operations,
  type Runner,
  whenReached,
  WORKLOADS,
} from "./workloads.ts";

export const OPERATIONS: Operations = {
  define<A>(init: Init<A>) {
    const definition = actor(init as Init<unknown>);
    return (ctx, argument, then) =>
      void (ctx as ActorContext).spawn(definition, argument).then(then);
  },
  self: (ctx) => (ctx as ActorContext).self,
  stop: (ctx) => (ctx as ActorContext).stop(),
  tell: (ref, method, argument) => (ref as ActorRef<Protocol>).tell[method]!(argument),
};

export function runOnOneThread(
  system: Pick<ActorSystem, "spawn">,
  { name, size }: Job,
): Runner {
  return async () => {
    const { promise, resolve } = Promise.withResolvers<number>();
    const first = WORKLOADS[name]!.create(OPERATIONS, size, whenReached(size, resolve));
    OPERATIONS.tell(await system.spawn(actor(first)), "go");
    return await promise;
  };
}
