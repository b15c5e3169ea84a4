import { spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import process from "node:process";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { moduleUrl } from "../../src/mod.ts";
import { RUNTIME } from "../../src/actors/runtime/mod.ts";
import { RECOVERY_NOTES, RECOVERY_PARTS } from "./overload/recovery.ts";
import type { Sample, ServiceOptions } from "./overload/service.ts";
import { runSelectedParts } from "../harness/parts.ts";
import type { Row, Section } from "../harness/section.ts";
import { startDatabase } from "../../test/support/databases/databases.ts";
import { tempFolder } from "../support/temp_folder.ts";

const LOAD_FACTOR = 3;
/** With shorter lines, one read would yield far more calls than a real protocol can. */
const REQUEST_BYTES = 100;
const SEND_INTERVAL_MS = 5;
/** Requests are dropped while this much is unread, because a full buffer would close the pipe. */
const MAX_UNREAD_BYTES = 16 * 2 ** 20;

/** Parts have names such as `actor`, `sqlite-1-set` and `postgres-1000-assign-thread`. */
export const overload: Section = {
  name: "overload",
  title: "actors, pools and durable keys during and after an overload",
  async run(report) {
    const parts: Record<string, () => Promise<Row[]>> = { ...RECOVERY_PARTS };
    for (const storage of ["sqlite", "postgres"]) {
      for (const [keys, hasThread] of [[1, false], [1_000, false], [1_000, true]] as const) {
        for (const method of ["set", "assign"] as const) {
          const name = `${storage}-${keys}-${method}${hasThread ? "-thread" : ""}`;
          parts[name] = async () => {
            await using place = storage === "sqlite"
              ? await tempFolder()
              : await startDatabase("postgres", { fsync: true });
            const database = "port" in place ? place.port : join(place.path, "state.db");
            return summarize(name, ...await runLoad({ database, keys, method, hasThread }));
          };
        }
      }
    }
    const notes = [
      "The peak has 64 callers for one key, and otherwise 1,000. Another process sends the load.",
      ...RECOVERY_NOTES,
    ];
    return { rows: await runSelectedParts(report, parts), notes };
  },
};

async function runLoad(options: ServiceOptions): Promise<[peak: number, samples: Sample[]]> {
  const durationMs = Number(process.env["BENCH_MINUTES"] ?? 1) * 60_000;
  const service = spawn(process.execPath, [
    ...(RUNTIME === "deno" ? ["run", "-A", "--no-check"] : []),
    fileURLToPath(moduleUrl("./overload/service.ts", import.meta.url)),
    JSON.stringify(options),
  ], { stdio: ["pipe", "pipe", "inherit"] });
  const exited = once(service, "exit");
  let writeError: Error | undefined;
  service.stdin.on("error", (error) => writeError ??= error);
  const lines = createInterface({ input: service.stdout })[Symbol.asyncIterator]();
  const peak = Number((await lines.next()).value);
  const startedAt = performance.now();
  let sent = 0;
  const timer = setInterval(() => {
    const due = LOAD_FACTOR * peak * (performance.now() - startedAt) / 1_000;
    if (service.stdin.writableLength > MAX_UNREAD_BYTES) sent = Math.ceil(due);
    let text = "";
    for (; sent < due; sent++) {
      text += `${Math.floor(Math.random() * options.keys)}\n`.padStart(REQUEST_BYTES);
    }
    service.stdin.write(text);
  }, SEND_INTERVAL_MS);
  const samples: Sample[] = [];
  try {
    for await (const line of lines) {
      samples.push(JSON.parse(line));
      if (samples.at(-1)!.ms >= durationMs) return [peak, samples];
    }
    const cause = writeError === undefined ? "" : `, after a write failed: ${writeError.message}`;
    throw new Error(`The service exited under load${cause}`);
  } finally {
    clearInterval(timer);
    service.kill("SIGKILL");
    await exited;
  }
}

function summarize(part: string, peak: number, samples: readonly Sample[]): Row[] {
  const last = samples.at(-1)!;
  const half = samples.findLast(({ ms }) => ms <= last.ms / 2) ?? samples[0]!;
  const row = (name: string, unit: Row["unit"], value: number, of: string, base: number): Row => (
    {
      name: `${part}: ${name}`,
      unit,
      value,
      reference: { name: of, value: base },
      ratios: [value / base],
    }
  );
  const lateRate = 1_000 * (last.succeeded - half.succeeded) / (last.ms - half.ms);
  return [
    { ...row("successes", "/s", 1_000 * last.succeeded / last.ms, "peak", peak), aim: ">= 0.7" },
    { ...row("in the second half", "/s", lateRate, "peak", peak), aim: ">= 0.7" },
    row("undelivered", "", last.undelivered, "failed", last.undelivered + last.uncertain),
    row("final memory", "B", last.rss, "halfway", half.rss),
  ];
}
