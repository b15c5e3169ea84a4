import type { ChildProcess } from "node:child_process";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { setTimeout } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import type { Cluster } from "../src/mod.ts";
import { createCluster, moduleUrl, RUNTIME } from "../src/mod.ts";
import { freePort } from "../test/support/free_port.ts";
import type { Row, Section } from "./section.ts";
import { median } from "../test/support/statistics.ts";
import { tempFolder } from "./temp_folder.ts";

const MACHINES = 30;
const PROFILE = "wan";
const PASSPHRASE = "only for this bench";
/** The time limit for all machines to form one cluster. */
const FORMATION_TIMEOUT_MS = 300_000;
/** How long the cluster is observed after it has formed. */
const OBSERVATION_MS = 10_000;

/**
 * Starts many `troupe up` processes at once, as in a classroom, and measures how long they take to
 * form a cluster. This process joins as a non-voting observer.
 */
export const classroom: Section = {
  name: "classroom",
  title: `${MACHINES} times \`troupe up --peers 1 --profile ${PROFILE}\` at once, on loopback`,
  async run(report) {
    await using folder = await tempFolder();
    const address = `127.0.0.1:${await freePort()}`;
    const machines = [startMachine(folder.path, 1, ["--listen", address])];
    try {
      await using watcher = await createCluster({
        peers: 1,
        profile: PROFILE,
        machine: "watcher",
        folder: join(folder.path, "watcher"),
        network: {
          passphrase: PASSPHRASE,
          join: [address],
          learner: true,
          wait: AbortSignal.timeout(FORMATION_TIMEOUT_MS),
        },
      });
      const startedAt = performance.now();
      for (let n = 2; n <= MACHINES; n++) {
        machines.push(startMachine(folder.path, n, ["--listen", "127.0.0.1:0", "--join", address]));
      }
      const epoch = await waitForCluster(watcher, startedAt, report);
      const rows: Row[] = [
        {
          name: "until at least three vote and all follow one tracker",
          unit: "ms",
          value: performance.now() - startedAt,
        },
      ];
      const before = process.platform === "linux" ? machines.map(readResourceUsage) : [];
      await setTimeout(OBSERVATION_MS);
      const { epoch: later } = await watcher.tracker();
      rows.push(
        { name: "epochs until then", unit: "", value: epoch },
        { name: `epochs in the next ${OBSERVATION_MS / 1e3} s`, unit: "", value: later - epoch },
      );
      if (before.length === 0) return { rows };
      const after = machines.map(readResourceUsage);
      const each = (name: string, unit: Row["unit"], samples: number[]): number =>
        rows.push({ name: `each: ${name}`, unit, value: median(samples), samples });
      each("CPU time until then", "ms", before.map(({ ms }) => ms));
      each(
        "CPU time per second afterwards",
        "ms",
        after.map(({ ms }, i) => (ms - before[i]!.ms) / OBSERVATION_MS * 1e3),
      );
      each("proportional memory", "B", after.map(({ bytes }) => bytes));
      return { rows };
    } finally {
      await Promise.all(machines.map((child) => child.kill("SIGKILL") && once(child, "exit")));
    }
  },
};

/** Starts `troupe up` for machine number `n`, in its own subfolder of `folder`. */
function startMachine(folder: string, n: number, flags: readonly string[]): ChildProcess {
  const cwd = join(folder, `m${n}`);
  mkdirSync(cwd);
  return spawn(process.execPath, [
    ...(RUNTIME === "deno" ? ["run", "-A", "--no-check"] : []),
    fileURLToPath(moduleUrl("../src/cli/main.ts", import.meta.url)),
    ...`up --peers 1 --profile ${PROFILE} --name m${n} --no-console --quiet --for 10m`.split(" "),
    ...flags,
  ], {
    cwd,
    env: { ...process.env, TROUPE_PASSPHRASE: PASSPHRASE },
    stdio: ["ignore", "ignore", "inherit"],
  });
}

/**
 * Waits until all machines are up and agree on a tracker with at least three voters. Returns the
 * epoch of that tracker.
 */
async function waitForCluster(
  watcher: Cluster,
  startedAt: number,
  report: (text: string) => void,
): Promise<number> {
  for (
    let lastReport = "";
    performance.now() - startedAt < FORMATION_TIMEOUT_MS;
    await setTimeout(1_000)
  ) {
    const up = watcher.view().filter(({ up, machine }) => up && machine !== undefined);
    const agreed = await watcher.tracker({ timeout: 1_000 }).catch(() => undefined);
    const status = agreed && await watcher.peer(agreed.tracker).status().catch(() => undefined);
    if (up.length === MACHINES && (status?.voters.length ?? 0) >= 3) return agreed!.epoch;
    const text = `${up.length} are up, ${status?.voters.length ?? "an unknown number"} vote`;
    if (lastReport !== (lastReport = text)) {
      report(`${Math.round((performance.now() - startedAt) / 1e3)} s: ${text}`);
    }
  }
  throw new Error(`The machines did not form one cluster within ${FORMATION_TIMEOUT_MS / 1e3} s`);
}

/**
 * Reads a process's CPU time in milliseconds and its proportional set size in bytes. Linux only.
 */
function readResourceUsage({ pid }: ChildProcess): { readonly ms: number; readonly bytes: number } {
  const [user, system] = readFileSync(`/proc/${pid}/stat`, "utf8").split(") ")[1]!.split(" ").slice(
    11,
  );
  const [, kib] = /^Pss: +(\d+)/m.exec(readFileSync(`/proc/${pid}/smaps_rollup`, "utf8"))!;
  return { ms: 10 * (Number(user) + Number(system)), bytes: 1_024 * Number(kib) };
}
