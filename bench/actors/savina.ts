import process from "node:process";
import { median } from "../../test/support/statistics.ts";
import { compare, type Results, runRounds } from "../harness/rounds.ts";
import type { Row, Section } from "../harness/section.ts";
import { runProcess, toRunArguments } from "../support/processes.ts";
import { WORKLOADS } from "./savina/workloads.ts";

const MEASURE = toRunArguments("../actors/savina/measure.ts");

type Contestant = "troupe" | "nact";

/** Compares tells and short-lived actors with nact, on the workloads of the Savina suite. */
export const savina: Section = {
  name: "savina",
  title: "CPU time of Savina's workloads, against nact",
  async run(report) {
    const rounds = Number(process.env["BENCH_ROUNDS"] ?? 3);
    const rows: Row[] = [];
    const early: Results<Contestant>[] = [];
    const warm: Results<Contestant>[] = [];
    for (const [name, { title }] of Object.entries(WORKLOADS)) {
      report(title);
      const firstRuns: Record<Contestant, number[]> = { troupe: [], nact: [] };
      const measure = (runtime: Contestant) => (): number => {
        const times: number[] = JSON.parse(runProcess([...MEASURE, runtime, name]));
        firstRuns[runtime].push(times[0]!);
        return median(times.slice(-3));
      };
      warm.push(await runRounds(rounds, { troupe: measure("troupe"), nact: measure("nact") }, 0));
      early.push(firstRuns);
      rows.push(toRow(title, warm.at(-1)!));
    }
    rows.push(toRow("Geometric mean", combine(warm)));
    rows.push(toRow("Geometric mean of the first runs", combine(early)));
    return {
      rows,
      notes: ["Each process runs its workload five times. A time is the median of the last three."],
    };
  },
};

function toRow(name: string, results: Results<Contestant>): Row {
  return { name, unit: "ms", ...compare(results, "troupe", "nact", "nact") };
}

/** Returns the geometric mean of all workloads, for each contestant and round. */
function combine(workloads: readonly Results<Contestant>[]): Results<Contestant> {
  const meansOf = (runtime: Contestant): number[] =>
    workloads[0]![runtime].map((_, round) => {
      const product = workloads.reduce((product, times) => product * times[runtime][round]!, 1);
      return product ** (1 / workloads.length);
    });
  return { troupe: meansOf("troupe"), nact: meansOf("nact") };
}
