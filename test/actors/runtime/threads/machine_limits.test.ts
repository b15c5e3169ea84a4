import assert from "node:assert/strict";
import { test } from "node:test";
import { applyQuotas } from "../../../../src/actors/runtime/threads/machine_limits.ts";

/** Returns the cores and bytes of a large host with the given files and environment variables. */
function limitsWith(values: Record<string, string>): number[] {
  const read = (name: string) => values[name.replace("/sys/fs/cgroup/", "")] ?? "";
  return Object.values(applyQuotas({ cores: 64, memoryBytes: 2 ** 40 }, read, read));
}

test("the limits of cgroups, their ancestors and Slurm lower those of the machine", () => {
  assert.deepEqual(limitsWith({}), [64, 2 ** 40]);
  const version2 = {
    "/proc/self/cgroup": "0::/job/step\n",
    "job/step/cpu.max": "max 100000\n",
    "job/step/memory.max": "max\n",
    "job/memory.max": "4096\n",
    "cpu.max": "150000 100000\n",
  };
  assert.deepEqual(limitsWith(version2), [1.5, 4096]);
  const version1 = {
    "/proc/self/cgroup": "4:memory:/docker/a\n1:cpu,cpuacct:/docker/a\n",
    "cpu/cpu.cfs_quota_us": "300000\n",
    "cpu/cpu.cfs_period_us": "100000\n",
    "memory/memory.limit_in_bytes": "8192\n",
  };
  assert.deepEqual(limitsWith(version1), [3, 8192]);
  assert.deepEqual(limitsWith({ SLURM_CPUS_ON_NODE: "4", SLURM_MEM_PER_CPU: "256" }), [4, 2 ** 30]);
  assert.deepEqual(limitsWith({ SLURM_CPUS_PER_TASK: "1", SLURM_MEM_PER_NODE: "1" }), [1, 2 ** 20]);
});

test("memory.high lowers the memory, because the kernel throttles a process above it", () => {
  const cgroup = { "/proc/self/cgroup": "0::/job\n", "job/memory.max": "8192\n" };
  assert.deepEqual(limitsWith({ ...cgroup, "job/memory.high": "4096\n" }), [64, 4096]);
  assert.deepEqual(limitsWith({ ...cgroup, "job/memory.high": "max\n" }), [64, 8192]);
});

test("a CPU quota counts in full if the runtime has rounded it down or scaled it", () => {
  const cases = [
    { quota: "190000", allowed: "0-7", online: "0-7", cores: 1.9 },
    { quota: "1600000", allowed: "0-2,10-11,14", online: "0-15", cores: 6 },
    { quota: "1600000", allowed: "0-127", online: "0-3", cores: 4 },
    { quota: "190000", allowed: "", online: "", cores: 1 },
    { quota: "max", allowed: "0-7", online: "0-7", cores: 1 },
  ];
  for (const { quota, allowed, online, cores } of cases) {
    const files: Record<string, string> = {
      "/proc/self/cgroup": "0::/\n",
      "/proc/self/status": `Cpus_allowed:\t3\nCpus_allowed_list:\t${allowed}\nMems_allowed:\t9\n`,
      "/sys/fs/cgroup/cpu.max": `${quota} 100000\n`,
      "/sys/devices/system/cpu/online": `${online}\n`,
    };
    const read = (name: string) => files[name] ?? "";
    assert.equal(applyQuotas({ cores: 1, memoryBytes: 1 }, read, read).cores, cores);
  }
});
