// The workloads that every actor runtime implements, with their sizes and correct results.

/** Runs a workload of size `n`, and returns a result that proves that the work was done. */
export type Run = (n: number) => Promise<number>;

/** One runtime's implementations of the workloads. Each function prepares a {@linkcode Run}. */
export type Contestant = { readonly [W in WorkloadName]?: () => Run | Promise<Run> };

export type WorkloadName = "spawnStop" | "idle" | "skynet" | "ask" | "askObject" | "restart";

interface Workload {
  readonly title: string;
  readonly size: number;
  /** The number of operations in one run. Default: `size`. */
  readonly operations?: number;
  /** The number of runs before the measured ones. Default: 2. */
  readonly warmUps?: number;
  result(n: number): number;
}

const sumBelow = (n: number): number => n * (n - 1) / 2;

export const WORKLOADS: Readonly<Record<WorkloadName, Workload>> = {
  spawnStop: { title: "spawn, ask and stop", size: 5_000, result: (n) => n },
  idle: { title: "bytes of an idle actor", size: 10_000, result: (n) => n },
  // Each actor starts ten children, down to `size` leaves, and adds up their numbers.
  skynet: { title: "skynet, per actor", size: 10_000, operations: 11_111, result: sumBelow },
  ask: { title: "ask on one thread", size: 50_000, result: sumBelow },
  askObject: { title: "ask with a small object", size: 30_000, result: sumBelow },
  // A restart runs so much code that the compiler needs longer to optimize it.
  restart: { title: "supervised restart", size: 2_000, warmUps: 15, result: (n) => n },
};

/** A typical small message. */
export interface Order {
  readonly id: number;
  readonly user: string;
  readonly items: readonly { readonly sku: string; readonly count: number }[];
}

export function createOrder(id: number): Order {
  return { id, user: "ada", items: [{ sku: "tea", count: 2 }, { sku: "jam", count: 1 }] };
}

/** Calls `step(0)` to `step(n - 1)`, one at a time, and adds up the results. */
export async function sumOf(n: number, step: (i: number) => Promise<number>): Promise<number> {
  let sum = 0;
  for (let i = 0; i < n; i++) sum += await step(i);
  return sum;
}
