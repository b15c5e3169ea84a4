// Actors with different placements. The workload times two calls at `params.at`.

import { actor, child, fromModule, moduleUrl, supervisor } from "../../../src/actor.ts";
import type { SystemModule } from "../../../src/lab.ts";

type Member = { ping(): void; relay(to: string): Promise<void> };

export const member = actor((ctx): Member => ({
  ping() {},
  relay: (to) => ctx.registry.via<Member>(to).ask.ping(),
}));

const start = fromModule<typeof member>(moduleUrl("./neighbors.ts", import.meta.url), "member");

export const options: SystemModule["options"] = { threads: { shared: { size: 1 } } };

export const root: SystemModule["root"] = supervisor({ intensity: 10 }, [
  child({ id: "a", name: "a", start, placement: { pool: "shared" } }),
  child({ id: "b", name: "b", start, placement: { pool: "shared" } }),
  child({ id: "c", name: "c", start, placement: "thread" }),
  child({ id: "late", name: "late", start, backoff: { min: 500, max: 500, randomFactor: 0 } }),
]);

export const work: SystemModule["work"] = async (run) => {
  if (run.params["at"] === undefined) return;
  const { ask } = run.registry.via<Member>("a");
  await ask.relay("c");
  await run.sleep(Number(run.params["at"]));
  await run.time("ping", () => ask.ping());
  await run.time("relay", () => ask.relay("c"));
};
