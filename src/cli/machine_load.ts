// Detects whether other programs or a CPU quota leave this process short of cores.

import { availableParallelism, type CpuInfo, cpus, loadavg } from "node:os";
import process from "node:process";
import { machineLimits } from "../actors/runtime/threads/machine_limits.ts";
import { pause } from "./waiting.ts";

/** How long CPU times are sampled. Windows updates them about every 16 ms. */
const SAMPLING_MS = 200;
/** The cores are saturated if they are idle for less than this fraction of the time. */
const MIN_IDLE_FRACTION = 0.1;

type CpuSample = readonly Pick<CpuInfo, "times">[];

/** Returns whether new threads would have to wait for a core. */
export async function isMachineBusy(signal: AbortSignal): Promise<boolean> {
  if (machineLimits().cores < 1) return true;
  // The load average counts the processes of the whole host, also in a container.
  if (process.platform !== "win32") return (loadavg()[0] ?? 0) > availableParallelism();
  // The load average is always 0 on Windows.
  const before = cpus();
  await pause(SAMPLING_MS, signal);
  return areCoresSaturated(before, cpus());
}

/** Compares two results of `os.cpus()`. Returns `false` if they report no CPU time. */
export function areCoresSaturated(before: CpuSample, after: CpuSample): boolean {
  const spentMs = (mode: keyof CpuInfo["times"]): number => sum(after, mode) - sum(before, mode);
  const totalMs = spentMs("idle") + spentMs("user") + spentMs("sys");
  return spentMs("idle") < MIN_IDLE_FRACTION * totalMs;
}

function sum(sample: CpuSample, mode: keyof CpuInfo["times"]): number {
  return sample.reduce((total, { times }) => total + times[mode], 0);
}
