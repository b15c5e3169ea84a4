// `troupe bench`: measures startup time, failover time and download speed on this machine.

import type { Command } from "commander";
import { copyFile, mkdir, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { writeRandomFile } from "../sample_files.ts";
import { EXIT } from "../exit_codes.ts";
import { integerParser } from "../parser/parse_options.ts";
import { formatBytes, formatDuration } from "../../actors/util/units.ts";
import { jsonLine } from "../text/json.ts";
import type { CliCommand, CommandContext } from "./command.ts";
import { quantile, sorted } from "../../lab/core/statistics/descriptive.ts";
import { pluralize } from "../../actors/util/text.ts";

export const bench: CliCommand = {
  examples: [
    [
      "troupe bench",
      "run the benchmark, which takes about 30 s; absolute times depend on the machine",
    ],
    ["troupe bench --rounds 9 --json", "print every sample as JSON"],
  ],
  configure(command: Command): void {
    command
      .option("--rounds <n>", "number of times to repeat each measurement", integerParser(1, 99), 5)
      .option("--size <MiB>", "size of the downloaded file in MiB", integerParser(1, 4096), 64);
  },
  async run(options, context) {
    const { rounds, size } = options as { readonly rounds: number; readonly size: number };
    const dir = await mkdtemp(join(tmpdir(), "troupe-bench-"));
    try {
      const figures = await measure(dir, rounds, size * 1024 * 1024, context);
      context.io.stdout.write(
        context.json
          ? jsonLine({ runtime: context.io.runtime, ...figures })
          : `${formatResults(figures)}\n`,
      );
      return EXIT.ok;
    } finally {
      await rm(dir, { recursive: true, force: true });
    }
  },
};

/** The benchmark results. Times are in milliseconds, and each array has one sample per round. */
interface BenchResults {
  readonly bytes: number;
  readonly startMs: number;
  readonly failoverMs: readonly number[];
  readonly downloadMs: readonly number[];
  /** The baseline: a plain file copy of the same size, without hashing or messaging. */
  readonly copyMs: readonly number[];
}

/** Times the startup of five peers, `rounds` downloads and `rounds` failovers. */
async function measure(
  dir: string,
  rounds: number,
  bytes: number,
  { io, signal, quiet }: CommandContext,
): Promise<BenchResults> {
  const note = (text: string): void => {
    if (!quiet) io.stderr.write(`${text}\n`);
  };
  const shared = join(dir, "shared");
  await mkdir(join(shared, "peer-1"), { recursive: true });
  for (let round = 0; round < rounds; round++) {
    await writeRandomFile(join(shared, "peer-1", `file-${round}`), bytes, signal);
  }
  note(`starting five peers`);
  const began = performance.now();
  await using cluster = await io.createCluster({ peers: 5, shared, folder: join(dir, "run") });
  await cluster.tracker({ signal });
  const startMs = performance.now() - began;
  const [copyMs, downloadMs, failoverMs]: number[][] = [[], [], []];
  note(`downloading ${formatBytes(bytes)} ${pluralize(rounds, "time")}`);
  for (let round = 0; round < rounds; round++) {
    const from = performance.now();
    await copyFile(join(shared, "peer-1", `file-${round}`), join(dir, "copy"));
    copyMs?.push(performance.now() - from);
    const done = await cluster.peer(2).download(`file-${round}`, { holder: "peer-1", signal });
    downloadMs?.push(done.ms);
  }
  note(`crashing ${pluralize(rounds, "tracker")}`);
  for (let round = 0; round < rounds; round++) {
    // Crash the leader by its peer ID, not by the alias `tracker`. On a busy machine, the cluster
    // may be without a leader again by the time that the alias is resolved.
    const { tracker, epoch } = await cluster.tracker({ signal });
    const from = performance.now();
    await cluster.crash(tracker);
    await cluster.tracker({ above: epoch, signal });
    failoverMs?.push(performance.now() - from);
    await cluster.restart(tracker);
  }
  return {
    bytes,
    startMs,
    failoverMs: failoverMs ?? [],
    downloadMs: downloadMs ?? [],
    copyMs: copyMs ?? [],
  };
}

function formatResults({ bytes, startMs, failoverMs, downloadMs, copyMs }: BenchResults): string {
  const [download, copy] = [median(downloadMs), median(copyMs)];
  const rate = (ms: number): string => `${formatBytes(bytes / (ms / 1_000))}/s`;
  return [
    `start of five peers   ${formatDuration(startMs)}, including the first election`,
    `failover              median ${
      formatDuration(median(failoverMs))
    } of ${failoverMs.length}, until all peers agree`,
    `download              median ${rate(download)}, verified; plain file copy ${
      rate(copy)
    }; ratio ${(copy / download).toFixed(2)}`,
  ].join("\n");
}

function median(samples: readonly number[]): number {
  return quantile(sorted(samples), 0.5);
}
