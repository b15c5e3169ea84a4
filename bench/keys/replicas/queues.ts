// Runs the trial's jobs through a queue, and checks its limits where they matter: at the bank.

import { setTimeout as sleep } from "node:timers/promises";
import type { Row } from "../../harness/section.ts";
import { startDatabase } from "../../../test/support/databases/databases.ts";
import { Bank } from "../../../test/support/replicas/bank.ts";
import { PHASES } from "../../../test/support/replicas/phases.ts";
import { waitFor } from "../../../test/support/replicas/replica_process.ts";
import { type Phase, Trial, type TrialOptions } from "../../../test/support/replicas/trial.ts";

/** The load starts about 60 jobs a second, so both limits are reached. */
const LIMITS = { concurrency: 8, rate: { max: 40, per: 1_000 } };
const OPTIONS: TrialOptions = {
  ttl: 10_000,
  timeout: 60_000,
  placement: "local",
  queue: LIMITS,
  keys: 300,
  callsPerSecond: 250,
  maxOpenCalls: 32,
};
/** The time in which a backlog builds up before a kill. */
const LEAD_MS = 2_500;
/** On a busy machine, a request can arrive this much later than the queue has allowed it. */
const DELAY_MS = 100;

const QUEUE_PHASES: Readonly<Record<string, Phase>> = {
  "rolling update": PHASES["rolling update"]!,
  "rolling update, stopping first": PHASES["rolling update, stopping first"]!,
  "killed owner of the queue": { run: (trial) => kill(trial, (owner) => owner) },
  "killed other replica": { run: (trial) => kill(trial, (owner) => owner === 0 ? 1 : 0) },
};

/** @throws Error if a job does not end exactly once, or the bank sees a limit exceeded */
export async function runQueues(report: (text: string) => void): Promise<Row[]> {
  await using database = await startDatabase("postgres", { fsync: true });
  using bank = new Bank();
  await using trial = new Trial(database, OPTIONS, bank);
  const { concurrency, rate: { max, per } } = LIMITS;
  const rows: Row[] = [];
  for (const [name, phase] of Object.entries(QUEUE_PHASES)) {
    report(name);
    const before = bank.jobs;
    const { problems } = await trial.run(phase);
    const requests = bank.countMostWithin(per - DELAY_MS);
    if (requests > max) problems.push(`${requests} requests arrived within ${per - DELAY_MS} ms`);
    if (bank.mostOpen > concurrency) problems.push(`${bank.mostOpen} requests were open at once`);
    if (problems.length > 0) throw new Error(`${name}:\n${problems.slice(0, 10).join("\n")}`);
    rows.push({
      name: `queue, ${name}: jobs that ended once`,
      value: bank.jobs - before,
      unit: "",
    });
  }
  return [
    ...rows,
    { name: "queue: repeated requests", value: bank.repeated, unit: "" },
    { name: `queue: most open requests, of ${concurrency}`, value: bank.mostOpen, unit: "" },
    ...[per - DELAY_MS, per].map((ms): Row => ({
      name: `queue: most requests in ${ms} ms, of ${max}`,
      value: bank.countMostWithin(ms),
      unit: "",
    })),
  ];
}

/** @param choose maps the index of the replica that runs the queue to the index of the victim */
async function kill(trial: Trial, choose: (owner: number) => number): Promise<void> {
  await sleep(LEAD_MS);
  let owner = -1;
  await waitFor("the queue to run", async () => {
    const replies = await Promise.all(trial.serving.map((one) => one.send({ child: "bank" })));
    owner = replies.findIndex((reply) => "value" in reply && reply.value > 0);
    return owner >= 0;
  });
  trial.serving.splice(choose(owner), 1)[0]!.signal("SIGKILL");
}
