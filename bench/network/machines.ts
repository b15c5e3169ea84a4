import type { ChildProcessByStdio } from "node:child_process";
import { spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { join } from "node:path";
import process from "node:process";
import type { Readable, Writable } from "node:stream";
import { Worker } from "node:worker_threads";
import { fileURLToPath } from "node:url";
import { createCluster, moduleUrl } from "../../src/mod.ts";
import { RUNTIME } from "../../src/actors/runtime/mod.ts";
import type { PeerProtocol } from "../../src/p2p/peer/mod.ts";
import { measureMachineFailover } from "./machines/failover.ts";
import { PlainStreams } from "../fixtures/plain_stream.ts";
import { runSelectedParts } from "../harness/parts.ts";
import { compare, runRounds } from "../harness/rounds.ts";
import type { Row, Section } from "../harness/section.ts";
import { tempFolder } from "../support/temp_folder.ts";

const ROUNDS = 7;
const FILES = 6;
/**
 * The number of rounds, and of asks per round, for measuring CPU time. Few rounds suffice, because
 * other load on the machine barely affects CPU time.
 */
const CPU_MEASUREMENT = { rounds: 3, asks: 10_000 };
/** How long each contestant is measured in one round. */
const ROUND_MS = 300;
/** How long each contestant runs before the measurement starts. */
const WARM_UP_MS = 2_000;
const PASSPHRASE = "only for this bench";

/**
 * Benchmarks asks and downloads between two processes on loopback, against plain libp2p streams.
 */
export const machines: Section = {
  name: "machines",
  title: "two machines, as processes on loopback",
  async run(report) {
    const mib = Number(process.env["BENCH_MIB"] ?? 256);
    const failover = await measureMachineFailover();
    await using temporary = await tempFolder();
    const folder = temporary.path;
    const remote = spawn(process.execPath, [
      ...(RUNTIME === "deno" ? ["run", "-A", "--no-check"] : []),
      fileURLToPath(moduleUrl("../fixtures/far_machine.ts", import.meta.url)),
      folder,
      PASSPHRASE,
      String(FILES),
      String(mib),
    ], { stdio: ["pipe", "pipe", "inherit"] });
    try {
      const [line] = await once(remote.stdout, "data");
      const [address, bare, relayed] = JSON.parse(String(line)) as [string, string, string];
      const stream = await PlainStreams.connect(bare);
      await using relay = await connectThroughRelay(relayed);
      await using cluster = await createCluster({
        peers: 1,
        machine: "near",
        folder: join(folder, "near"),
        network: { passphrase: PASSPHRASE, join: [address], learner: true },
      });
      await cluster.tracker();
      const peer = cluster.peer("near-1");
      while ((await peer.network()).length < FILES) await new Promise((go) => setTimeout(go, 100));
      const { ask } = cluster.registry.via<PeerProtocol>("p2p.peer.far-1");
      const against = "bare stream";
      const threads = "a stream between threads";
      const measureAsks = async (): Promise<Row[]> => {
        const asks = async (atOnce: number) =>
          await runRounds(ROUNDS, {
            troupe: () => measureCallsPerSecond(atOnce, () => ask.queued()),
            bare: () => measureCallsPerSecond(atOnce, () => stream.echo()),
            relayed: () => measureCallsPerSecond(atOnce, () => relay.echo()),
          }, 2);
        // Warm up first, because the JIT optimizes code only after thousands of calls.
        for (const each of [() => ask.queued(), () => stream.echo(), () => relay.echo()]) {
          await measureCallsPerSecond(64, each, WARM_UP_MS);
        }
        const [many, one] = [await asks(64), await asks(1)];
        const costOf = (atOnce: number, next: () => Promise<unknown>) => async () =>
          await measureCpuTime(
            remote,
            () => repeatConcurrently(CPU_MEASUREMENT.asks, atOnce, next),
          ) /
          CPU_MEASUREMENT.asks * 1e3;
        const costs = async (atOnce: number) =>
          await runRounds(CPU_MEASUREMENT.rounds, {
            troupe: costOf(atOnce, () => ask.queued()),
            bare: costOf(atOnce, stream.echo),
            relayed: costOf(atOnce, relay.echo),
          });
        const [manyCost, oneCost] = [await costs(64), await costs(1)];
        return ([["one at a time", one, oneCost], ["64 in flight", many, manyCost]] as const)
          .flatMap(
            (
              [how, asks, cost],
            ): Row[] => [
              {
                name: `asks, ${how}`,
                unit: "/s",
                ...compare(asks, "troupe", "bare", against),
                aim: ">= 0.8",
              },
              { name: "", unit: "/s", ...compare(asks, "troupe", "relayed", threads) },
              {
                name: "  CPU time per 1,000 asks",
                unit: "ms",
                ...compare(cost, "troupe", "bare", against),
              },
              { name: "", unit: "ms", ...compare(cost, "troupe", "relayed", threads) },
            ],
          );
      };
      const measureDownloads = async (): Promise<Row[]> => {
        let file = 0;
        const bytes = mib * 2 ** 20;
        const spent = { troupe: [] as number[], bare: [] as number[] };
        const moving = (who: keyof typeof spent, work: () => Promise<unknown>) => async () => {
          let speed = 0;
          const took = await measureCpuTime(
            remote,
            async () => void (speed = await measureBytesPerSecond(bytes, work)),
          );
          spent[who].push(took / mib * 100);
          return speed;
        };
        const moved = await runRounds(FILES - 1, {
          troupe: moving("troupe", () => peer.download(`${file++}.bin`)),
          bare: moving("bare", async () => {
            const hash = createHash("sha256");
            await stream.get(bytes, (part) => hash.update(part));
            hash.digest();
          }),
        });
        // Discard the warm-up round.
        for (const list of Object.values(spent)) list.shift();
        return [
          {
            name: `a file of ${mib} MiB, verified, to disk`,
            unit: "B/s",
            ...compare(moved, "troupe", "bare", `${against} and SHA-256`),
            aim: ">= 0.8",
          },
          {
            name: "  CPU time per 100 MiB",
            unit: "ms",
            ...compare(spent, "troupe", "bare", `${against} and SHA-256`),
          },
        ];
      };
      const rows = await runSelectedParts(report, {
        asks: measureAsks,
        downloads: measureDownloads,
      });
      await stream.close();
      return {
        rows: [failover, ...rows],
        notes: [
          "A bare stream is a js-libp2p stream with one write per message. An ask passes through two threads on each machine.",
          "The second reference therefore relays batches through troupe's stream in a dedicated thread on each machine.",
          "CPU time is the sum for both machines.",
        ],
      };
    } finally {
      remote.kill("SIGKILL");
    }
  },
};

/** An echo client for 100-byte messages. Requests made in the same tick are sent as one batch. */
class EchoClient {
  readonly #send: (bytes: Uint8Array) => void;
  readonly #waiting: (() => void)[] = [];
  #unsent = 0;
  #rest = 0;

  constructor(send: (bytes: Uint8Array) => void) {
    this.#send = send;
  }

  readonly echo = (): Promise<void> =>
    new Promise((resolve) => {
      this.#waiting.push(resolve);
      if (this.#unsent++ === 0) queueMicrotask(this.#flush);
    });

  readonly #flush = (): void => {
    this.#send(new Uint8Array(100 * this.#unsent));
    this.#unsent = 0;
  };

  onBytesReceived(bytes: number): void {
    this.#rest += bytes;
    for (; this.#rest >= 100; this.#rest -= 100) this.#waiting.shift()?.();
  }
}

/**
 * Connects an echo client to `address` through a relay thread. This baseline has the same thread
 * hops as a request through troupe's gateway.
 */
async function connectThroughRelay(
  address: string,
): Promise<Pick<EchoClient, "echo"> & AsyncDisposable> {
  const worker = new Worker(moduleUrl("../fixtures/relay.ts", import.meta.url), {
    workerData: address,
  });
  await once(worker, "message");
  const echo = new EchoClient((bytes) => worker.postMessage(bytes));
  worker.on("message", ({ length }) => echo.onBytesReceived(length));
  return { echo: echo.echo, [Symbol.asyncDispose]: async () => void await worker.terminate() };
}

async function measureCallsPerSecond(
  atOnce: number,
  next: () => Promise<unknown>,
  ms: number = ROUND_MS,
): Promise<number> {
  const startedAt = performance.now();
  let done = 0;
  const lane = async (): Promise<void> => {
    for (; performance.now() - startedAt < ms; done++) await next();
  };
  await Promise.all(Array.from({ length: atOnce }, lane));
  return done / (performance.now() - startedAt) * 1e3;
}

/** Calls `next` `count` times, with up to `atOnce` calls in flight. */
async function repeatConcurrently(
  count: number,
  atOnce: number,
  next: () => Promise<unknown>,
): Promise<void> {
  let left = count;
  const lane = async (): Promise<void> => {
    while (left-- > 0) await next();
  };
  await Promise.all(Array.from({ length: atOnce }, lane));
}

/**
 * Returns the CPU time that this process and the child process use during `work`, in milliseconds.
 */
async function measureCpuTime(
  { stdin, stdout }: ChildProcessByStdio<Writable, Readable, null>,
  work: () => Promise<unknown>,
): Promise<number> {
  const used = async (): Promise<number> => {
    stdin.write("\n");
    const [reply] = await once(stdout, "data");
    const { user, system } = process.cpuUsage();
    return (user + system + Number(reply)) / 1e3;
  };
  const before = await used();
  await work();
  return await used() - before;
}

async function measureBytesPerSecond(bytes: number, work: () => Promise<unknown>): Promise<number> {
  const startedAt = performance.now();
  await work();
  return bytes / (performance.now() - startedAt) * 1e3;
}
