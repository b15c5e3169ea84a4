// A server whose supervisor waits two seconds before it restarts the server.

import { actor, child, supervisor } from "../../../src/actor.ts";
import type { SystemRun } from "../../../src/lab.ts";

type Server = { ping(): void };

export const root = supervisor({ intensity: 10, backoff: { min: 2_000, max: 2_000 } }, [
  child({ id: "server", name: "server", start: actor(() => ({ ping() {} })), placement: "thread" }),
]);

export const work = (run: SystemRun) =>
  run.workload<Server>({
    clients: [run.registry.via<Server>("server").with({ timeout: 50 })],
    operations: { ping: () => [] },
  });
