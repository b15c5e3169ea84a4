// Healthy jobs, alarms, messages and calls finish beside troublesome neighbors, and after crashes.
// Each seed chooses the limits and the neighbors. TROUPE_SEEDS, such as 1-200, replaces the seeds.

import assert from "node:assert/strict";
import process from "node:process";
import { test } from "node:test";
import { keyedRandom, sqliteStorage } from "../../../../src/mod.ts";
import { simulatedStorage } from "../../replicas/simulated.ts";
import { NEIGHBORS } from "./neighbors.ts";
import { startService } from "./service.ts";
import { budget } from "../../../support/budget.ts";

/** With the strictest limits below, about 40 neighboring keys get one attempt each in a minute. */
const DEADLINE_MS = 150_000;
const WARM_UP_MS = 20_000;
/** Longer than a replica's lease, after which its keys have a new owner. */
const RECOVERY_MS = 15_000;
const CALL_TIMEOUT_MS = 5_000;

/** Each function starts one piece of work, which reports `label` when it has finished. */
const HEALTHY_WORK = {
  "a job": (service, label) => service.key("quiet").ask.startJob(label),
  "an alarm": (service, label) => service.key("quiet").ask.setAlarm(label),
  "a message": (service, label) => service.key("quiet").send.receive(label),
  "a job of a key with a long mailbox": (service, label) => service.key("busy").ask.startJob(label),
  async "a job that is replaced every second"(service, label) {
    const replace = async () => {
      if (service.finished.has(label)) return;
      await service.key("edited").ask.startJob(label, { id: "sync" });
    };
    await replace();
    service.repeat(1_000, replace);
  },
};

function choosePlan(random) {
  const pick = (...choices) => choices[random.below(choices.length)];
  const limits = {
    concurrency: pick(4, 10, 100),
    rate: pick(undefined, { max: 1, per: 250 }, { max: 3, per: 1_000 }),
    perGroup: pick(undefined, undefined, { concurrency: 1 }),
  };
  const kinds = Object.keys(NEIGHBORS);
  return {
    neighbors: { [pick(...kinds)]: 8, [pick(...kinds)]: 8, backlog: pick(12, 28) },
    options: {
      limits: pick(limits, limits, limits, limits, undefined),
      groupsByKey: pick(false, true),
      maxActive: pick(Infinity, 24),
      idleTimeout: pick(Infinity, 100, 5_000),
    },
  };
}

async function startHealthyWork(service, phase) {
  const labels = [];
  for (const [name, start] of Object.entries(HEALTHY_WORK)) {
    labels.push(`${name} ${phase}`);
    await start(service, labels.at(-1));
  }
  return labels;
}

/** Also makes an ordinary call every second, which must succeed. */
async function waitUntilFinished({ world, finished, key }, labels) {
  const deadline = world.now + DEADLINE_MS;
  const findUnfinished = () => labels.filter((label) => !finished.has(label));
  while (findUnfinished().length > 0 && world.now < deadline) {
    await key(`visitor-${Math.round(world.now)}`, CALL_TIMEOUT_MS).ask.sleep(0);
    await world.advance(1_000);
  }
  assert.deepEqual(findUnfinished(), []);
}

async function checkProgress(seed, storage, { neighbors, options }, random) {
  await using service = await startService(seed, { storage, ...options });
  const { world, counts } = service;
  for (const [kind, length] of Object.entries(neighbors)) {
    await NEIGHBORS[kind](service, Array.from({ length }, (_, n) => `${kind}-${n}`));
  }
  for (let client = 0; client < 4; client++) {
    service.repeat(10, () => service.key("busy").ask.sleep(3_000));
  }
  await world.advance(WARM_UP_MS);

  await waitUntilFinished(service, await startHealthyWork(service, "without a crash"));

  const interrupted = await startHealthyWork(service, "before a crash");
  await world.advance(random.below(200));
  await service.crashProcess(random);
  await world.advance(RECOVERY_MS);
  await waitUntilFinished(service, interrupted);

  await waitUntilFinished(service, await startHealthyWork(service, "after a crash"));

  const { keyStarts, handled } = counts;
  assert.ok(keyStarts < 3 * handled, `${keyStarts} keys started for ${handled} pieces of work`);
}

for (
  const [name, createStorage, seeds] of [
    ["SQLite", () => sqliteStorage(":memory:"), `${budget(6, 3)}-7`],
    ["replicas", () => simulatedStorage(), "16"],
  ]
) {
  const [first, last = first] = (process.env.TROUPE_SEEDS ?? seeds).split("-").map(Number);
  for (let seed = first; seed <= last; seed++) {
    const random = keyedRandom(seed);
    const plan = choosePlan(random);
    test(
      `healthy work on ${name} finishes with seed ${seed}: ${JSON.stringify(plan)}`,
      () => checkProgress(seed, createStorage(), plan, random),
    );
  }
}
