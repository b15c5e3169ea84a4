// Two clients tell a server numbers by name. The server emits each number that it receives.

import { actor, child, fromModule, moduleUrl, supervisor } from "../../../src/actor.ts";
import type { SystemModule } from "../../../src/lab.ts";

type Server = { put(client: number, n: number): void };

export const server = actor((ctx): Server => ({
  put: (client, n) => ctx.emit("received", { client, n }),
}));

const start = fromModule<typeof server>(moduleUrl("./telling.ts", import.meta.url), "server");

export const root = supervisor({}, [child({ id: "s1", name: "s1", start, placement: "thread" })]);

export const options: SystemModule["options"] = { latency: () => 5 };

export const work: SystemModule["work"] = async (run) => {
  function createClient(client: number) {
    let n = 0;
    const put = () => Promise.resolve(run.registry.via<Server>("s1").tell.put(client, ++n));
    return { name: undefined, ask: { put } };
  }
  // The clients start after the faults of time 0.
  await run.sleep(10);
  await run.workload<{ put(): void }>({
    clients: [createClient(1), createClient(2)],
    operations: { put: () => [] },
    pause: 20,
    each: 30,
  });
};
