// Finds the CPUs and the memory that this process may use, also in a container or a Slurm job.

import { readFileSync } from "node:fs";
import { availableParallelism, totalmem } from "node:os";
import process from "node:process";

export interface MachineLimits {
  readonly cores: number;
  readonly memoryBytes: number;
}

/** Returns the content of a file or an environment variable, or "" if there is none. */
type Lookup = (name: string) => string;

const MIB = 2 ** 20;

let limits: MachineLimits | undefined;

export function machineLimits(): MachineLimits {
  return limits ??= applyQuotas(
    {
      cores: availableParallelism(),
      memoryBytes: lowestLimit([totalmem(), process.constrainedMemory?.() ?? 0]),
    },
    (path) => readIfPermitted(() => readFileSync(path, "utf8")),
    (name) => readIfPermitted(() => process.env[name]),
  );
}

function readIfPermitted(read: () => string | undefined): string {
  try {
    return read() ?? "";
  } catch {
    return "";
  }
}

/**
 * Lowers `machine` to the quotas of the process's cgroups and Slurm job. Node 20 ignores a cgroup's
 * CPU quota, and Slurm can allocate resources without enforcing them.
 */
export function applyQuotas(machine: MachineLimits, file: Lookup, variable: Lookup): MachineLimits {
  const cpuQuotas = listCgroups("cpu", file).flatMap((folder) => {
    const [quota, period] = file(`${folder}/cpu.max`).split(" ");
    return [
      Number(quota) / Number(period),
      Number(file(`${folder}/cpu.cfs_quota_us`)) / Number(file(`${folder}/cpu.cfs_period_us`)),
    ];
  });
  const memoryQuotas = listCgroups("memory", file).flatMap((folder) => [
    Number(file(`${folder}/memory.max`)),
    Number(file(`${folder}/memory.limit_in_bytes`)),
  ]);
  const slurmCores = Number(variable("SLURM_CPUS_PER_TASK") || variable("SLURM_CPUS_ON_NODE"));
  return {
    cores: Math.ceil(lowestLimit([machine.cores, ...cpuQuotas, slurmCores])),
    memoryBytes: lowestLimit([
      machine.memoryBytes,
      ...memoryQuotas,
      Number(variable("SLURM_MEM_PER_NODE")) * MIB,
      Number(variable("SLURM_MEM_PER_CPU")) * MIB * slurmCores,
    ]),
  };
}

/** A value that is missing, 0, -1 or `max` sets no limit. */
function lowestLimit(values: readonly number[]): number {
  return Math.min(...values.filter((value) => value > 0));
}

/** Returns the folders of the process's cgroup and its ancestors, whose limits apply too. */
function listCgroups(controller: string, file: Lookup): string[] {
  return [...file("/proc/self/cgroup").matchAll(/^\d+:([^:]*):(.*)$/gm)].flatMap((match) => {
    const [, controllers = "", path = ""] = match;
    const isVersion2 = controllers === "";
    if (!isVersion2 && !controllers.split(",").includes(controller)) return [];
    const mount = isVersion2 ? "/sys/fs/cgroup" : `/sys/fs/cgroup/${controller}`;
    return path.split("/").map((_, i, parts) => mount + parts.slice(0, i + 1).join("/"));
  });
}
