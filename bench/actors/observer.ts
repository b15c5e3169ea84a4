import process from "node:process";
import type { ActorRef, ActorSystem } from "../../src/actor.ts";
import { actor, createSystem, fromModule, keyed, moduleUrl, supervisor } from "../../src/actor.ts";
import { RemoteSystem } from "../../src/cli/control/remote_system.ts";
import { connectToProcess } from "../../src/cli/control/discovery.ts";
import counter, { type Counter } from "../fixtures/counter.ts";
import { compare, runRounds, timed } from "../harness/rounds.ts";
import type { Row, Section } from "../harness/section.ts";
import { median } from "../../test/support/statistics.ts";

const ROUNDS = 151;
const ASKS_IN_FLIGHT = 100;
const ASKS_PER_ROUND = 5_000;
const LARGE_SYSTEM_ACTORS = 100_000;

/** The cost of `observe: true` for asks while no viewer is connected, and the cost of a snapshot. */
export const observer: Section = {
  name: "observer",
  title: "the cost of observe: true",
  async run(report) {
    const name = `bench-${process.pid}`;
    await using plain = await createSystem({ observe: false });
    await using observed = await createSystem({ observe: { name } });
    const rows: Row[] = [];
    for (const placement of ["same thread", "worker thread"] as const) {
      report(placement);
      const [without, withObserver] = [
        await spawn(plain, placement),
        await spawn(observed, placement),
      ];
      const results = await runRounds(ROUNDS, {
        plain: () => measureAsks(without),
        observed: () => measureAsks(withObserver),
      }, 3);
      rows.push({
        name: `asks per CPU second, ${placement}, no viewer`,
        unit: "/s",
        ...compare(results, "observed", "plain", "without observe"),
        aim: ">= 0.91",
      });
    }
    report("snapshots");
    rows.push(await measureSnapshots(observed, name));
    return {
      rows,
      notes: [
        `${ASKS_IN_FLIGHT} asks are in flight. CPU time is that of all threads of the process.`,
        "The time of a snapshot includes its transfer over the control socket and its parsing.",
      ],
    };
  },
};

function spawn(system: ActorSystem, placement: string): Promise<ActorRef<Counter>> {
  if (placement === "same thread") return system.spawn(counter, undefined);
  const url = moduleUrl("../fixtures/counter.ts", import.meta.url);
  return system.spawn(fromModule<typeof counter>(url), undefined, { placement: "thread" });
}

async function measureAsks(ref: ActorRef<Counter>): Promise<number> {
  const before = process.cpuUsage();
  await Promise.all(Array.from({ length: ASKS_IN_FLIGHT }, async () => {
    for (let n = 0; n < ASKS_PER_ROUND / ASKS_IN_FLIGHT; n++) await ref.ask.add(1);
  }));
  const { user, system } = process.cpuUsage(before);
  return ASKS_PER_ROUND / ((user + system) / 1e6);
}

async function measureSnapshots(system: ActorSystem, name: string): Promise<Row> {
  const start = actor(() => ({ ping() {} }));
  const users = await system.spawn(supervisor({}, [keyed({ name: "user", start })]), undefined);
  for (let n = 0; n < LARGE_SYSTEM_ACTORS; n++) {
    await system.registry.via<{ ping(): void }>(`user/${n}`).ask.ping();
  }
  await using viewer = await connectToProcess(process.env, name);
  if (!(viewer instanceof RemoteSystem)) throw new Error(`${name} is not an observed system`);
  const { snapshot } = await runRounds(7, { snapshot: () => timed(() => viewer.snapshot()) });
  await system.kill(users);
  return {
    name: `one snapshot of ${LARGE_SYSTEM_ACTORS.toLocaleString("en")} keyed actors`,
    unit: "ms",
    value: median(snapshot),
    samples: snapshot,
  };
}
