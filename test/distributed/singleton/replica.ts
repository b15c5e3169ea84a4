// An actor system in real time that stands for one process of a service, and records its warnings.

import assert from "node:assert/strict";
import {
  actor,
  connectMachines,
  createSystem,
  type LeaseStore,
  singleton,
  supervisor,
} from "../../../src/mod.ts";
import { eventually } from "../../support/eventually.ts";

export async function startReplica(
  lease: LeaseStore,
  network?: Parameters<typeof connectMachines>[1],
) {
  const warnings: string[] = [];
  const system = await createSystem({
    onCrash: false,
    onEvent({ kind, data }) {
      if (kind === "singleton.warning") warnings.push(String(data["message"]));
    },
  });
  if (network !== undefined) await connectMachines(system, network);
  const start = actor(() => ({ ping() {} }));
  await system.spawn(supervisor({}, [singleton({ name: "cron", start, lease, ttl: 1_500 })]));
  return {
    system,
    warnings,
    ping: (timeout = 30_000) => system.registry.via("cron").with({ timeout }).ask.ping(),
    warning: (pattern: RegExp) =>
      eventually(`${pattern}`, () => (assert.match(warnings.join("\n"), pattern), true)),
    [Symbol.asyncDispose]: () => system.shutdown(),
  };
}
