import type { ChildProcess } from "node:child_process";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import process from "node:process";
import { setTimeout } from "node:timers/promises";
import { fileURLToPath } from "node:url";
import type { Cluster } from "../../../src/mod.ts";
import { createCluster, moduleUrl } from "../../../src/mod.ts";
import { RUNTIME } from "../../../src/actors/runtime/mod.ts";
import { PROFILES } from "../../../src/distributed/election/mod.ts";
import { computeFailoverFloor } from "../../support/election/floor.ts";
import { measurePlatform } from "../../support/election/platform.ts";
import type { Row } from "../../harness/section.ts";
import { median } from "../../../test/support/statistics.ts";
import { tempFolder } from "../../support/temp_folder.ts";

const MACHINES = ["a", "b", "c"] as const;
const PASSPHRASE = "only for this bench";
/** The time limit for the machines to agree on a tracker, or to rejoin. */
const REJOIN_TIMEOUT_MS = 120_000;
/**
 * The time for a restarted machine to compile its code, so that each election starts in an idle
 * cluster.
 */
const SETTLE_MS = 1_000;

/**
 * Repeatedly kills the tracker's machine, and measures the time until the other machines agree on a
 * new tracker. This process joins as a non-voting observer.
 */
export async function measureMachineFailover(): Promise<Row> {
  await using folder = await tempFolder();
  const machines = new MachineProcesses(folder.path);
  try {
    for (const name of MACHINES) await machines.start(name);
    await using cluster = await createCluster({
      peers: 1,
      machine: "watcher",
      folder: join(folder.path, "watcher"),
      network: { passphrase: PASSPHRASE, join: machines.addresses, learner: true },
    });
    const timers = PROFILES.default;
    const floor = computeFailoverFloor(timers, MACHINES.length - 1, await measurePlatform());
    const times: number[] = [];
    const kills = Number(process.env["BENCH_ROUNDS"] ?? 15);
    while (times.length < kills) {
      await waitForAllVoters(cluster);
      await setTimeout(SETTLE_MS + Math.random() * timers.heartbeat);
      const { tracker, epoch } = await cluster.tracker({ timeout: REJOIN_TIMEOUT_MS });
      const machine = tracker.replace(/-1$/, "");
      const next = cluster.tracker({ above: epoch, timeout: REJOIN_TIMEOUT_MS });
      const killed = performance.now();
      machines.kill(machine);
      await next;
      times.push(performance.now() - killed);
      await machines.start(machine);
    }
    return {
      name: `failover among ${MACHINES.length} machines`,
      unit: "ms",
      value: median(times),
      reference: { name: "timeouts alone", value: floor },
      ratios: times.map((ms) => ms / floor),
      aim: "<= 1.2",
    };
  } finally {
    machines.killAll();
  }
}

/** Waits until all machines are up and in the voter set. Throws after `REJOIN_TIMEOUT_MS`. */
async function waitForAllVoters(cluster: Cluster): Promise<void> {
  for (const end = performance.now() + REJOIN_TIMEOUT_MS; performance.now() < end;) {
    const { tracker } = await cluster.tracker({ timeout: REJOIN_TIMEOUT_MS });
    const { voters } = await cluster.peer(tracker).status();
    const up = cluster.view().filter((peer) => peer.up);
    if (voters.length === MACHINES.length && up.length > MACHINES.length) return;
    await setTimeout(100);
  }
  throw new Error("Not all machines rejoined");
}

/** Starts and kills the child processes that act as machines on loopback. */
class MachineProcesses {
  readonly #folder: string;
  readonly #running = new Map<string, { readonly child: ChildProcess; readonly address: string }>();

  constructor(folder: string) {
    this.#folder = folder;
  }

  get addresses(): string[] {
    return [...this.#running.values()].map(({ address }) => address);
  }

  /** Starts a machine. A restarted machine reuses its folder, and so keeps its recorded vote. */
  async start(name: string): Promise<void> {
    const child = spawn(process.execPath, [
      ...(RUNTIME === "deno" ? ["run", "-A", "--no-check"] : []),
      fileURLToPath(moduleUrl("../../fixtures/voter.ts", import.meta.url)),
      name,
      join(this.#folder, name),
      PASSPHRASE,
      ...this.addresses,
    ], { stdio: ["ignore", "pipe", "inherit"] });
    const [line] = await once(child.stdout, "data");
    this.#running.set(name, { child, address: String(line).trim() });
  }

  /** Kills a machine with SIGKILL, which imitates a power failure. */
  kill(name: string): void {
    this.#running.get(name)?.child.kill("SIGKILL");
    this.#running.delete(name);
  }

  killAll(): void {
    for (const name of [...this.#running.keys()]) this.kill(name);
  }
}
