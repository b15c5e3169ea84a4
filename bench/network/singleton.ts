import process from "node:process";
import { setTimeout } from "node:timers/promises";
import { PROFILES } from "../../src/distributed/election/mod.ts";
import { computeFailoverFloor } from "../support/election/floor.ts";
import { measurePlatform } from "../support/election/platform.ts";
import type { Section } from "../harness/section.ts";
import { epochIn, MACHINES, Processes } from "../../test/support/singleton/processes.ts";
import { median } from "../../test/support/statistics.ts";
import { tempFolder } from "../support/temp_folder.ts";

/** The time for a restarted machine to finish loading before the next round. */
const REST_MS = 1_500;

/** Measures the time from a signal to the leader's process until the next instance has started. */
export const singleton: Section = {
  name: "singleton",
  title: "failover of singleton() among three processes on loopback",
  async run() {
    const rounds = Number(process.env["BENCH_ROUNDS"] ?? 15);
    const timers = PROFILES.lan;
    const floor = computeFailoverFloor(timers, MACHINES.length - 1, await measurePlatform());
    await using folder = await tempFolder();
    await using processes = await Processes.open(folder.path);
    const elected = processes.next((line) => epochIn(line) > 0);
    await Promise.all([elected, ...MACHINES.map((machine) => processes.start(machine))]);

    async function failover(signal: "SIGKILL" | "SIGTERM"): Promise<number> {
      await setTimeout(REST_MS + Math.random() * timers.heartbeat);
      const { machine, epoch } = processes.leader;
      const startedAt = performance.now();
      const [{ at }] = await Promise.all([
        processes.next((line) => epochIn(line) > epoch),
        processes.stop(machine, signal),
      ]);
      await processes.start(machine);
      return at - startedAt;
    }

    const kills: number[] = [];
    const handovers: number[] = [];
    while (kills.length < rounds) {
      kills.push(await failover("SIGKILL"));
      handovers.push(await failover("SIGTERM"));
    }
    return {
      rows: [{
        name: "failover after SIGKILL",
        unit: "ms",
        value: median(kills),
        reference: { name: "timeouts alone", value: floor },
        ratios: kills.map((ms) => ms / floor),
        aim: "<= 1.2",
      }, {
        name: "handover after SIGTERM",
        unit: "ms",
        value: median(handovers),
        samples: handovers,
      }],
    };
  },
};
