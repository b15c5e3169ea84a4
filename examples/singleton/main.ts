/**
 * One of three machines, of which exactly one runs a scheduled job. See README.md in this directory.
 *
 * Usage: `node main.ts <a|b|c>`
 */
import process from "node:process";
import { createInterface } from "node:readline";
import {
  actor,
  connectMachines,
  createSystem,
  type ProtocolOf,
  refuse,
  singleton,
  supervisor,
} from "../../src/mod.ts";

const VOTERS = ["a", "b", "c"];
const INTERVAL_MS = Number(process.env["INTERVAL_MS"] ?? 1_000);
const STORE = process.env["STORE"] ?? "127.0.0.1:4710";
const addresses = (process.env["MACHINES"] ?? "127.0.0.1:4711,127.0.0.1:4712,127.0.0.1:4713").split(
  ",",
);
const machine = process.argv[2] ?? "";
const listen = addresses[VOTERS.indexOf(machine)];
if (listen === undefined) throw new Error(`Pass one of these machine names: ${VOTERS.join(", ")}`);

const cron = actor((ctx) => {
  const { epoch } = ctx.term;
  console.log(`${machine} leads in epoch ${epoch}`);

  async function run(job: string): Promise<string> {
    if (!ctx.term.holds()) refuse("The lease has ended");
    // The process can pause right here, so the store must check the epoch too.
    const url = `http://${STORE}/?${new URLSearchParams({ job, epoch: String(epoch) })}`;
    const response = await fetch(url, { method: "POST", signal: AbortSignal.timeout(5_000) })
      .catch(() => refuse("The store is unreachable"));
    await response.body?.cancel();
    return response.ok
      ? `${job} ran on ${machine} in epoch ${epoch}`
      : refuse("The epoch is outdated");
  }

  async function tick(): Promise<void> {
    await run("tick").catch((error) => console.log(`tick failed: ${error.message}`));
    if (!ctx.signal.aborted) ctx.after(INTERVAL_MS, tick);
  }

  ctx.after(0, tick);
  return { runNow: run };
});

const system = await createSystem({
  root: supervisor({ intensity: 3 }, [
    singleton({
      name: "cron",
      start: cron,
      voters: VOTERS,
      folder: process.env["STATE"] ?? ".troupe/singleton",
    }),
  ]),
  onGiveUp: () => process.exit(1),
});
async function exit(): Promise<void> {
  await system.shutdown().catch((error) => {
    console.error(error);
    process.exitCode = 1;
  });
  process.exit();
}
for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, exit);
const passphrase = process.env["PASSPHRASE"] ?? "only for this example";
await connectMachines(system, { machine, passphrase, listen, join: addresses });
console.log(`${machine} is ready. Type the name of a job to run it now`);

const { ask } = system.registry.via<ProtocolOf<typeof cron>>("cron").with({ timeout: 30_000 });
for await (const job of createInterface({ input: process.stdin })) {
  console.log(await ask.runNow(job).catch((error) => `${job} failed: ${error.message}`));
}
