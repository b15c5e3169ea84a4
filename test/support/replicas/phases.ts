// The deployments and faults of the trial.

import { setTimeout as sleep } from "node:timers/promises";
import { HOT_KEYS, type Phase, randomBelow, type Trial } from "./trial.ts";

async function replaceAll(trial: Trial, steps: readonly ("add" | "remove")[]): Promise<void> {
  for (let left = trial.serving.length; left > 0; left--) {
    for (const step of steps) await trial[step]();
  }
}

export const PHASES: Readonly<Record<string, Phase>> = {
  "rolling update": { isGraceful: true, run: (trial) => replaceAll(trial, ["add", "remove"]) },
  "rolling update, stopping first": {
    isGraceful: true,
    run: (trial) => replaceAll(trial, ["remove", "add"]),
  },
  "rolling update, slow and nested calls": {
    isGraceful: true,
    chooseCall(trial) {
      if (Math.random() < 0.02) return { key: `slow${randomBelow(1e9)}`, method: "addSlowly" };
      if (Math.random() < 0.5) return undefined;
      return {
        key: `outer${randomBelow(1_000)}`,
        method: "addAfterCall",
        other: trial.chooseKey(),
      };
    },
    run: (trial) => replaceAll(trial, ["add", "remove"]),
  },
  "scaling from 3 to 5 to 2": {
    isGraceful: true,
    async run(trial) {
      await trial.add(2);
      await trial.settle();
      await trial.remove(3);
    },
  },
  "database restart": {
    isGraceful: true,
    run: ({ database }) => database.restart(() => sleep(1_000)),
  },
  "database outage": { run: ({ database, options }) => database.restart(() => sleep(options.ttl)) },
  "lost database replies": {
    async run({ links, options }) {
      for (const link of links.values()) link.loseReplies(0.03);
      await sleep(options.ttl);
      for (const link of links.values()) link.loseReplies(0);
    },
  },
  "hung database connections": {
    async run(trial) {
      const victim = trial.serving.shift()!;
      trial.links.get(victim)!.hang();
      await trial.settle();
      trial.links.get(victim)!.resume();
      trial.serving.push(victim);
    },
  },
  "paused replica": {
    async run(trial) {
      const victim = trial.serving.shift()!;
      victim.signal("SIGSTOP");
      await trial.settle();
      const keys = Array.from({ length: HOT_KEYS }, (_, index) => `k${index}`);
      await Promise.all(keys.map((key) => trial.call(trial.serving[0]!, { key, method: "add" })));
      // The victim finds these calls when it resumes, and must not reply from its old memory.
      const calls = (["get", "add"] as const).flatMap((method) =>
        keys.map((key) => trial.call(victim, { key, method }))
      );
      victim.signal("SIGCONT");
      await Promise.all(calls);
      trial.serving.push(victim);
    },
  },
  // An owner loses its shards while its own clock says that its lease holds. Only the fence
  // protects the state.
  "revoked leases": {
    allowsStaleReads: true,
    chooseCall: () => ({ key: `k${randomBelow(64)}`, method: "add" }),
    async run(trial) {
      for (let round = 0; round < 4; round++) {
        await trial.database.run(
          "DELETE FROM troupe_members WHERE id = (SELECT min(owner) FROM troupe_shards)",
        );
        await trial.settle();
        // An idempotent call fails after four lost leases, so no transfer may span all rounds.
        await Promise.all([sleep(300), trial.finishOpenTransfers()]);
      }
    },
  },
  "killed replica": {
    async run(trial) {
      await sleep(300);
      trial.serving.shift()!.signal("SIGKILL");
    },
  },
};
