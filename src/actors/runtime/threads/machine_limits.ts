// Finds the CPUs and the memory that this process may use, also in a container or a Slurm job.

import { readFileSync } from "node:fs";
import { availableParallelism, totalmem } from "node:os";
import process from "node:process";
import { isPermitted } from "../core/permissions.ts";
import { attempt } from "../../util/attempt.ts";

export interface MachineLimits {
  /** A CPU quota can make this a fraction, such as 0.5. */
  readonly cores: number;
  /** `Infinity` if Deno's permissions hide the size of the memory. */
  readonly memoryBytes: number;
}

/** Returns the content of a file or an environment variable, or "" if there is none. */
type Lookup = (name: string) => string;

const MIB = 2 ** 20;

let limits: MachineLimits | undefined;

/** Needs no permission. Ignores a limit that the process is not allowed to read. */
export function machineLimits(): MachineLimits {
  return limits ??= applyQuotas(
    { cores: availableParallelism(), memoryBytes: readMemorySize() },
    readFile,
    (variable) => isPermitted({ name: "env", variable }) ? process.env[variable] ?? "" : "",
  );
}

/** Returns how many threads or processes it takes to use all of the CPU time. */
export function countParallelJobs(): number {
  return Math.ceil(machineLimits().cores);
}

function readMemorySize(): number {
  if (!isPermitted({ name: "sys", kind: "systemMemoryInfo" })) return Infinity;
  return lowestLimit([totalmem(), process.constrainedMemory()]);
}

function readFile(path: string): string {
  // The file may be missing or protected. Deno opens `/proc` and `/sys` only with `--allow-all`.
  return attempt(() => isPermitted({ name: "read", path }) ? readFileSync(path, "utf8") : "") ?? "";
}

/**
 * Lowers `machine` to the quotas of the process's cgroups and Slurm job. The runtime rounds a
 * cgroup's CPU quota, and Slurm can allocate resources without enforcing them.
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
    Number(file(`${folder}/memory.high`)),
    Number(file(`${folder}/memory.limit_in_bytes`)),
  ]);
  const slurmCores = Number(variable("SLURM_CPUS_PER_TASK") || variable("SLURM_CPUS_ON_NODE"));
  // On Node, `machine.cores` is at most the quota rounded down.
  const hasQuota = lowestLimit(cpuQuotas) < Infinity;
  const cores = hasQuota ? Math.max(machine.cores, countAllowedCpus(file)) : machine.cores;
  return {
    cores: lowestLimit([cores, ...cpuQuotas, slurmCores]),
    memoryBytes: lowestLimit([
      machine.memoryBytes,
      ...memoryQuotas,
      Number(variable("SLURM_MEM_PER_NODE")) * MIB,
      Number(variable("SLURM_MEM_PER_CPU")) * MIB * slurmCores,
    ]),
  };
}

/** Counts the online CPUs in the affinity mask of the process. Returns 0 if they are unknown. */
function countAllowedCpus(file: Lookup): number {
  const [, allowed = ""] = /^Cpus_allowed_list:(.*)$/m.exec(file("/proc/self/status")) ?? [];
  const online = new Set(parseCpuList(file("/sys/devices/system/cpu/online")));
  return parseCpuList(allowed).filter((cpu) => online.has(cpu)).length;
}

/** Parses a list such as `0-3,8`. */
function parseCpuList(list: string): number[] {
  return [...list.matchAll(/(\d+)(?:-(\d+))?/g)].flatMap(([, first, last = first]) =>
    Array.from({ length: Number(last) - Number(first) + 1 }, (_, i) => Number(first) + i)
  );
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
