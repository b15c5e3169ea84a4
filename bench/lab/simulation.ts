import process from "node:process";
import { actor, createSystem } from "../../src/actor.ts";
import { createCluster } from "../../src/p2p/cluster/mod.ts";
import { EventHeap } from "../../src/actors/util/heap.ts";
import { cleanRules, SimulatedLink } from "../../src/simulation/network/link.ts";
import { uniform } from "../../src/simulation/mod.ts";
import { runSelectedParts } from "../harness/parts.ts";
import type { Row, Section } from "../harness/section.ts";
import { measureCommands } from "./simulation/commands.ts";
import { measureLargeElection } from "./simulation/crowd.ts";
import { measureElections } from "./simulation/elections.ts";
import { measureSmallSystems } from "./simulation/services.ts";
import { median } from "../../test/support/statistics.ts";

const ROUNDS = 3;
/** The virtual seconds per round for each case: fault-free, with crashes, and with 100 peers. */
const FAULT_FREE_SECONDS = 100;
const CRASHING_SECONDS = 60;
const LARGE_CLUSTER_SECONDS = 4;

/** Measures the speed of the simulation and of its building blocks. */
export const simulation: Section = {
  name: "simulation",
  title: "simulation speed, in virtual seconds and events per real second",
  async run(report) {
    const notes: string[] = [];
    const rows = await runSelectedParts(report, {
      commands: measureCommands,
      systems: async () => [...await measureSmallSystems(), ...await measureClusters()],
      elections() {
        const rows = measureElections();
        const crowd = measureLargeElection();
        notes.push(crowd.note);
        return Promise.resolve([...rows, ...crowd.rows]);
      },
      messages: async () => [await measureTells(), measurePrimitives()],
    });
    notes.push(`resident memory now: ${Math.round(process.memoryUsage().rss / 2 ** 20)} MiB`);
    return { rows, notes };
  },
};

async function measureClusters(): Promise<Row[]> {
  const calm = await measureCluster(5, FAULT_FREE_SECONDS, false);
  const chaos = await measureCluster(5, CRASHING_SECONDS, true);
  const crowd = await measureCluster(100, LARGE_CLUSTER_SECONDS, false);
  return [
    ...createRows("5 idle peers", calm, ">= 200"),
    ...createRows("5 peers, a crash every 3 s", chaos, ">= 200"),
    ...createRows("100 idle peers", crowd, "> 1"),
  ];
}

interface SimulationSpeed {
  /** The virtual milliseconds per real millisecond, for each round. */
  readonly speeds: readonly number[];
  /** The events per real second, for each round. */
  readonly events: readonly number[];
}

async function measureCluster(
  peers: number,
  seconds: number,
  crashes: boolean,
): Promise<SimulationSpeed> {
  const speeds: number[] = [];
  const events: number[] = [];
  await using cluster = await createCluster({ runtime: "simulation", seed: 1, peers });
  const { world } = cluster;
  await cluster.tracker();
  for (let round = -1; round < ROUNDS; round++) {
    const [began, at, before] = [performance.now(), world.now, world.counts.events];
    for (let second = 0; second < seconds; second++) {
      if (crashes && second % 3 === 0) await cluster.crash("tracker");
      await world.advance(1_000);
      if (crashes) await cluster.tracker();
    }
    const took = performance.now() - began;
    if (round < 0) continue;
    speeds.push((world.now - at) / took);
    events.push((world.counts.events - before) / took * 1_000);
  }
  return { speeds, events };
}

function createRows(name: string, { speeds, events }: SimulationSpeed, aim: string): Row[] {
  const value = median(speeds);
  return [
    {
      name: `virtual seconds per second, ${name}`,
      value,
      unit: "",
      samples: speeds,
      aim,
    },
    { name: "  events", value: median(events), unit: "/s", samples: events },
  ];
}

/** Measures the rate of tells from the test to a simulated thread with a synchronous handler. */
async function measureTells(): Promise<Row> {
  const COUNT = 50_000;
  const samples: number[] = [];
  await using system = await createSystem({ runtime: "simulation", seed: 1 });
  const counter = actor(() => ({ add: (_n: number) => {} }));
  const ref = await system.spawn(counter, undefined, { placement: "thread" });
  for (let round = -1; round < ROUNDS; round++) {
    const began = performance.now();
    for (let i = 0; i < COUNT; i++) {
      ref.tell.add(i);
      if (i % 10 === 9) await system.world.advance(1);
    }
    if (round >= 0) samples.push(COUNT / (performance.now() - began) * 1_000);
  }
  return { name: "tells, ten per turn", value: median(samples), unit: "/s", samples };
}

/**
 * Measures the minimum cost of a simulated event: one message through a link and the event heap.
 */
function measurePrimitives(): Row {
  const COUNT = 1_000_000;
  const samples: number[] = [];
  for (let round = -1; round < ROUNDS; round++) {
    const heap = new EventHeap<number>();
    const link = new SimulatedLink<number>(
      `${round}`,
      cleanRules(uniform(0.1, 2)),
      (at, message) => heap.push(at, message),
    );
    for (let i = 0; i < 1_000; i++) link.send(0, i);
    const began = performance.now();
    for (let i = 0; i < COUNT; i++) link.send(heap.at, heap.pop() as number);
    if (round >= 0) samples.push(COUNT / (performance.now() - began) * 1_000);
  }
  return {
    name: "simulated link and event queue only",
    value: median(samples),
    unit: "/s",
    samples,
    aim: ">= 1.5 M",
  };
}
