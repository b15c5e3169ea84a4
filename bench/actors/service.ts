import process from "node:process";
import { setTimeout } from "node:timers/promises";
import type { Row, Section } from "../harness/section.ts";
import { runLoadTest, startService } from "../../test/support/service/running.ts";
import { median } from "../../test/support/statistics.ts";

/** The load that the benchmark applies to the service. */
const REQUESTS_PER_SECOND = 1_000;

/**
 * Benchmarks the example service under load while its threads crash. Pass `--minutes 10` to check
 * for memory growth.
 */
export const service: Section = {
  name: "service",
  title: "the example service, with one of its two threads crashing every second",
  async run(report) {
    const minutes = Number(process.env["BENCH_MINUTES"] ?? 0.25);
    if (!(minutes > 0 && minutes <= 1_440)) {
      throw new RangeError("--minutes must be greater than 0 and at most 1440");
    }
    await using running = await startService({ THREADS: 2, PER_SECOND: 10 * REQUESTS_PER_SECOND });
    const startedAt = performance.now();
    /** Samples of the service's RSS in bytes, grouped by minute. */
    const memory: number[][] = [];
    let [crashes, over] = [0, false];
    const loading = runLoadTest(
      running,
      Math.ceil(minutes * 60) * REQUESTS_PER_SECOND,
      REQUESTS_PER_SECOND,
    ).finally(() => over = true);
    for (let second = 1; !over; second++) {
      await setTimeout(Math.max(0, startedAt + 1_000 * second - performance.now()));
      if (await running.crash()) crashes++;
      if (second % 5 !== 0 || second > minutes * 60) continue;
      const bytes = await running.metric("process_resident_memory_bytes") ?? NaN;
      (memory[Math.ceil(second / 60) - 1] ??= []).push(bytes);
      if (second % 60 === 0) report(`minute ${second / 60}: ${Math.round(bytes / 2 ** 20)} MiB`);
    }
    const { right, others, lost, seconds, p99 } = await loading;
    const rows: Row[] = [
      { name: "correct responses", unit: "/s", value: right / seconds },
      { name: "99th percentile latency", unit: "ms", value: p99 },
      { name: "thread crashes", unit: "", value: crashes },
      { name: "requests without a response", unit: "", value: lost },
      ...Object.entries(others).map(([status, value]): Row => ({
        name: `other responses: ${status}`,
        unit: "",
        value,
      })),
    ];
    if (memory.length > 3) {
      const [third, last] = [median(memory[2]!), median(memory.at(-1)!)];
      const reference = { name: "the third", value: third };
      rows.push({
        name: "memory in the last minute",
        unit: "B",
        value: last,
        reference,
        ratios: [last / third],
        aim: "<= 1.1",
      });
    }
    return { rows };
  },
};
