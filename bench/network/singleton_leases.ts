import process from "node:process";
import { setTimeout } from "node:timers/promises";
import type { Row, Section } from "../harness/section.ts";
import { startDatabase, whyMissing } from "../../test/support/databases/databases.ts";
import { Fleet } from "../../test/support/singleton/fleet.ts";
import { median } from "../../test/support/statistics.ts";

const TTL_MS = 3_000;

/** Measures the time from killing the holder of a lease until the only other process acts. */
export const singletonLeases: Section = {
  name: "singleton-leases",
  title: "failover of singleton() between two processes with a lease in a database",
  async run() {
    const rounds = Number(process.env["BENCH_ROUNDS"] ?? 7);
    const rows: Row[] = [];
    const notes: string[] = [];
    for (const kind of ["postgres", "redis"] as const) {
      const missing = whyMissing(kind);
      if (missing !== undefined) {
        notes.push(`Not measured: ${missing}`);
        continue;
      }
      const times = await measureFailovers(kind, rounds);
      rows.push({
        name: `failover after SIGKILL, ${kind}`,
        unit: "ms",
        value: median(times),
        reference: { name: "ttl", value: TTL_MS },
        ratios: times.map((ms) => ms / TTL_MS),
        aim: "<= 1.2",
      });
    }
    return { rows, notes };
  },
};

async function measureFailovers(kind: "postgres" | "redis", rounds: number): Promise<number[]> {
  await using database = await startDatabase(kind);
  await using fleet = new Fleet(database.port);
  const options = { client: database.client, ttl: TTL_MS };
  await fleet.start(options);
  const times: number[] = [];
  while (times.length < rounds) {
    await fleet.start(options);
    await setTimeout(Math.random() * TTL_MS / 5);
    const { by, epoch } = await fleet.nextAction();
    const killedAt = Date.now();
    const [{ to }] = await Promise.all([fleet.nextAction(epoch), fleet.stop(by, "SIGKILL")]);
    times.push(to - killedAt);
  }
  return times;
}
