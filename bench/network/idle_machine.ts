import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { setTimeout } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import { moduleUrl } from "../../src/actor.ts";
import { median } from "../../test/support/statistics.ts";
import type { Row, Section } from "../harness/section.ts";
import { tempFolder } from "../support/temp_folder.ts";

const MACHINE = fileURLToPath(moduleUrl("../fixtures/idle_machine.ts", import.meta.url));
const REPLY_TIMEOUT_MS = 60_000;
const SETTLE_MS = 20_000;
const SAMPLE_SECONDS = 10;
const SAMPLES = 5;

export const idleMachine: Section = {
  name: "idle-machine",
  title: "two idle machines with the wan profile, of which one follows a folder of the other",
  async run() {
    await using folder = await tempFolder();
    using owner = fork(MACHINE, [folder.path]);
    using follower = fork(MACHINE, [folder.path, await nextMessage<string>(owner)]);
    await nextMessage(follower);
    await setTimeout(SETTLE_MS);
    const rows = await Promise.all([measure("owner", owner), measure("follower", follower)]);
    return { rows: rows.flat(), notes: ["The goal is 5 ms of CPU time per second."] };
  },
};

async function measure(role: string, machine: ChildProcess): Promise<Row[]> {
  const cpu: number[] = [];
  const wakes: number[] = [];
  while (cpu.length < SAMPLES) {
    const before = await readUsage(machine);
    await setTimeout(SAMPLE_SECONDS * 1_000);
    const after = await readUsage(machine);
    cpu.push((after.cpuMs - before.cpuMs) / SAMPLE_SECONDS);
    wakes.push((after.wakes - before.wakes) / SAMPLE_SECONDS);
  }
  return [
    { name: `${role}, CPU time per second`, unit: "ms", value: median(cpu), samples: cpu },
    { name: `${role}, thread wake-ups`, unit: "/s", value: median(wakes), samples: wakes },
  ];
}

async function readUsage(machine: ChildProcess): Promise<{ cpuMs: number; wakes: number }> {
  machine.send("usage");
  const usage = await nextMessage<NodeJS.ResourceUsage>(machine);
  const cpuMs = (usage.userCPUTime + usage.systemCPUTime) / 1_000;
  return { cpuMs, wakes: usage.voluntaryContextSwitches };
}

async function nextMessage<T>(machine: ChildProcess): Promise<T> {
  const [message] = await once(machine, "message", {
    signal: AbortSignal.timeout(REPLY_TIMEOUT_MS),
  });
  return message;
}
