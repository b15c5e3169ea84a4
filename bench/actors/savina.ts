import process from "node:process";
import { median } from "../../test/support/statistics.ts";
import { runSelectedParts } from "../harness/parts.ts";
import { compare, type Results, runRounds } from "../harness/rounds.ts";
import type { Row, Section } from "../harness/section.ts";
import { runProcess, toRunArguments } from "../support/processes.ts";
import type { Contestant } from "./savina/measure.ts";
import { type Size, WORKLOADS } from "./savina/workloads.ts";

const MEASURE = toRunArguments("../actors/savina/measure.ts");

type Side = "own" | "reference";

/** Two contestants to compare, and the end of the name of each row. */
interface Part extends Record<Side, Contestant> {
  readonly size: Size;
  readonly suffix: string;
}

const PARTS: Readonly<Record<string, Part>> = {
  nact: { own: "troupe", reference: "nact", size: "full", suffix: "" },
  threads: { own: "threads", reference: "troupe", size: "small", suffix: ", on two threads" },
  simulation: { own: "simulation", reference: "troupe", size: "small", suffix: ", simulated" },
  observer: { own: "observer", reference: "troupe", size: "full", suffix: ", observed" },
};

/**
 * Measures tells and short-lived actors on the workloads of the Savina suite. One part compares
 * troupe with nact, and the others compare a configuration of troupe with its defaults.
 */
export const savina: Section = {
  name: "savina",
  title: "CPU time of Savina's workloads",
  async run(report) {
    const parts = Object.entries(PARTS).map((
      [name, part],
    ) => [name, () => measurePart(part, report)]);
    return {
      rows: await runSelectedParts(report, Object.fromEntries(parts)),
      notes: [
        "Each process runs its workload five times. A time is the median of the last three.",
        "CPU time is that of all threads. The reference troupe has one thread and no observer.",
        "The parts threads and simulation do a tenth of the work.",
      ],
    };
  },
};

/** Returns a row for each workload, and their means. */
async function measurePart(part: Part, report: (text: string) => void): Promise<Row[]> {
  const { size, suffix } = part;
  const rounds = Number(process.env["BENCH_ROUNDS"] ?? 3);
  const toRow = (name: string, results: Results<Side>): Row => ({
    name: name + suffix,
    unit: "ms",
    ...compare(results, "own", "reference", part.reference),
  });
  const rows: Row[] = [];
  const early: Results<Side>[] = [];
  const warm: Results<Side>[] = [];
  for (const [name, { title }] of Object.entries(WORKLOADS)) {
    report(title + suffix);
    const firstRuns: Record<Side, number[]> = { own: [], reference: [] };
    const measure = (side: Side) => (): number => {
      const times: number[] = JSON.parse(runProcess([...MEASURE, part[side], name, size]));
      firstRuns[side].push(times[0]!);
      return median(times.slice(-3));
    };
    warm.push(await runRounds(rounds, { own: measure("own"), reference: measure("reference") }, 0));
    early.push(firstRuns);
    rows.push(toRow(title, warm.at(-1)!));
  }
  rows.push(toRow("Geometric mean", combine(warm)));
  rows.push(toRow("Geometric mean of the first runs", combine(early)));
  return rows;
}

/** Returns the geometric mean of all workloads, for each side and round. */
function combine(workloads: readonly Results<Side>[]): Results<Side> {
  const meansOf = (side: Side): number[] =>
    workloads[0]![side].map((_, round) => {
      const product = workloads.reduce((product, times) => product * times[side][round]!, 1);
      return product ** (1 / workloads.length);
    });
  return { own: meansOf("own"), reference: meansOf("reference") };
}
