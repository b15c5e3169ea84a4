// One process of a service with a random name and no disk. It prints a `Report` on each line.

import { randomUUID } from "node:crypto";
import process from "node:process";
import { setTimeout } from "node:timers/promises";
import {
  actor,
  connectMachines,
  createSystem,
  type ProtocolOf,
  singleton,
  supervisor,
} from "../../../src/mod.ts";
import { connectClient } from "../databases/clients.ts";
import type { ReplicaOptions, Report } from "./fleet.ts";

const ACTION_INTERVAL_MS = 20;
const CALL_INTERVAL_MS = 100;

const { client, port, ttl, ignoresLease, calls }: ReplicaOptions & { port: number } = JSON.parse(
  process.argv[2] ?? "",
);
const report = (line: Report): void => console.log(JSON.stringify(line));

const job = actor((ctx) => {
  const { term } = ctx;
  function act(): void {
    const from = Date.now();
    if (!ignoresLease && !term.holds()) return;
    report({ kind: "acted", epoch: term.epoch, from, to: Date.now() });
  }
  act();
  const timer = setInterval(act, ACTION_INTERVAL_MS);
  ctx.onTerminate(() => {
    clearInterval(timer);
    act();
  });
  return { run: (call: string) => report({ kind: "ran", call }) };
});

const { store } = await connectClient(client, port);
const system = await createSystem({
  root: supervisor({}, [singleton({ name: "job", start: job, lease: store, ttl })]),
  onGiveUp: () => process.exit(1),
});
process.once("SIGTERM", () => void system.shutdown().then(() => process.exit(0)));
// Exit with the parent process.
process.stdin.resume().once("end", () => process.exit(1));
if (calls) {
  const machine = `web-${randomUUID()}`;
  await connectMachines(system, { machine, passphrase: "only for tests", listen: "127.0.0.1:0" });
}
report({ kind: "ready" });

const { ask } = system.registry.via<ProtocolOf<typeof job>>("job");
while (calls) {
  const call = randomUUID();
  const delivered = await ask.run(call).then(() => "replied", (error) => String(error.delivered));
  report({ kind: "called", call, delivered });
  await setTimeout(CALL_INTERVAL_MS);
}
