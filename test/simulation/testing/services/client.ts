// A module with state of its own, and with what bundles tend to get wrong.
import type { ActorDefinition } from "../../../../src/actor.ts";
import { actor } from "../../../../src/actor.ts";

let made = 0;
export const loadedAt: number = Date.now();
export const place: string[] = [import.meta.url, import.meta.resolve("./a.js"), "import.meta"];
await new Promise((resolve) => setTimeout(resolve, 5));

const client: ActorDefinition<void, { made(): number; fail(): never; reach(): Promise<void> }> =
  actor(() => {
    made++;
    return {
      made: () => made,
      fail(): never {
        throw new Error("here");
      },
      reach: () => fetch("data:,hello").then(() => {}),
    };
  });
export default client;
