// An actor outside the supervision tree. Members call it from `init` and `onTerminate`, while its
// clients make it wait for those members.

import { actor, type ActorDefinition, fromModule } from "../../../../src/actor.ts";
import { patient } from "../runtimes.ts";

export const HUB: ActorDefinition = fromModule(new URL(import.meta.url));

export const HUB_NAME = "hub";

export default actor((ctx) => ({
  greet() {},
  /** Returns `answered`, or the code of the error. */
  forward: (name: string) =>
    patient(ctx.registry.via(name)).ask.identify().then(() => "answered", ({ code }) => code),
}));
