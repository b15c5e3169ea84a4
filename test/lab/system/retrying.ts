// A counter whose clients retry. It detects repeated requests only with `params.detects`.

import { actor, child, fromModule, moduleUrl, refuse, supervisor } from "../../../src/actor.ts";
import type { SystemModule } from "../../../src/lab.ts";
import { assertLinearizable, counter } from "../../../src/testing.ts";

type Server = { add(id: number, by: number): number };
type Params = { detects?: boolean; refusal?: "plain" | "unknown"; each?: number; timeout?: number };

export const server = actor((_ctx, { detects, refusal }: Params): Server => {
  const replies = new Map<number, number>();
  let total = 0;
  return {
    add(id, by) {
      if (!detects || !replies.has(id)) replies.set(id, total += by);
      if (refusal && id === 2) refuse("in doubt", { isOutcomeUnknown: refusal === "unknown" });
      return replies.get(id)!;
    },
  };
});

const start = fromModule<typeof server>(moduleUrl("./retrying.ts", import.meta.url), "server");

export const root: SystemModule["root"] = ({ params: args }) =>
  supervisor(
    {},
    ["s1", "s2"].map((name) => child({ id: name, name, start, args, placement: "thread" })),
  );

export const options: SystemModule["options"] = { latency: () => 5 };

export const work: SystemModule["work"] = async (run) => {
  const { each = 30, timeout = 30 } = run.params as Params;
  let ids = 0;
  async function add(by: number): Promise<number> {
    for (const id = ++ids;;) {
      try {
        return await run.registry.via<Server>("s1").with({ timeout }).ask.add(id, by);
      } catch (error) {
        if ((error as { code?: string }).code !== "timeout") throw error;
      }
    }
  }
  // The clients start after the faults of time 0.
  await run.sleep(10);
  const client = { name: undefined, ask: { add } };
  await run.workload<{ add(by: number): number }>({
    clients: [client, client],
    operations: { add: () => [1] },
    pause: 10,
    each,
  });
};

export const checks: SystemModule["checks"] = {
  linearizable: (run) => assertLinearizable(run.history.operations, counter()),
};
