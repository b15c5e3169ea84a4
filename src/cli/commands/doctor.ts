// `troupe doctor`: checks that this machine meets troupe's requirements.

import { accessSync, constants, existsSync, mkdtempSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { freemem, tmpdir } from "node:os";
import { join } from "node:path";
import process from "node:process";
import { Worker } from "node:worker_threads";
import { PRIVATE_FOLDER } from "../../actors/disk.ts";
import { formatCores, pluralize } from "../../actors/util/text.ts";
import { formatBytes } from "../../actors/util/units.ts";
import { PROFILES } from "../../distributed/election/mod.ts";
import { RUNTIME } from "../../actors/runtime/core/platform.ts";
import { machineLimits } from "../../actors/runtime/threads/machine_limits.ts";
import {
  controlFolder,
  ensurePrivateFolder,
  socketPath,
  toSocketAddress,
} from "../../actors/control/sockets.ts";
import { errorText } from "../errors.ts";
import { EXIT } from "../exit_codes.ts";
import type { Io } from "../io.ts";
import { findUpgradeHint } from "../runtime_version.ts";
import { jsonLine } from "../text/json.ts";
import { VERSION } from "../../actors/util/version.ts";
import type { CliCommand } from "./command.ts";

export const doctor: CliCommand = {
  examples: [
    ["troupe doctor", "check this machine; exits with code 1 if a required check fails"],
    ["troupe doctor --json", "print the results as JSON, for a bug report"],
  ],
  configure() {},
  async run(_options, { io, out, json }) {
    const findings = await runChecks(io);
    const wrong = findings.some(({ state }) => state === "wrong");
    if (json) io.stdout.write(jsonLine({ ok: !wrong, findings }));
    else {
      for (const { what, state, found, hint } of findings) {
        const mark = {
          ok: out.green("ok   "),
          missing: out.yellow("note "),
          wrong: out.red("FAIL "),
        };
        const line = `${mark[state]}  ${what.padEnd(15)}  ${found}`;
        io.stdout.write(`${line}${hint === undefined ? "" : `\n       ${hint}`}\n`);
      }
    }
    return wrong ? EXIT.failed : EXIT.ok;
  },
};

interface Finding {
  readonly what: string;
  /** `wrong` fails the command. `missing` is a warning that affects only some features. */
  readonly state: "ok" | "missing" | "wrong";
  readonly found: string;
  readonly hint?: string;
}

/** The measured upper bound for the memory that one worker thread uses. */
const BYTES_PER_THREAD = 13 * 1024 * 1024;
const THREAD_START_TIMEOUT_MS = 10_000;

async function runChecks(io: Io): Promise<Finding[]> {
  return [
    { what: "troupe", state: "ok", found: VERSION },
    checkRuntime(process.versions),
    checkMemory(),
    await checkThreads(),
    checkTimerLag(await measureTimerLag()),
    await checkControlSocket(io.env),
    checkRunsFolder(io.cwd),
    // On Windows, --tmux opens Windows Terminal instead.
    ...process.platform === "win32"
      ? []
      : [await checkProgram(io, "tmux", "tmux is optional. Install it to use troupe up --tmux.")],
    ...checkRunawayThreads(),
  ];
}

/** Checks that the runtime version is supported. */
export function checkRuntime(
  { node = "0", deno }: { readonly node?: string | undefined; readonly deno?: string | undefined },
): Finding {
  const found = deno === undefined ? `node ${node}` : `deno ${deno}`;
  const hint = findUpgradeHint(found);
  if (hint === undefined) return { what: "runtime", state: "ok", found };
  return { what: "runtime", state: "wrong", found, hint };
}

/** Warns if the free memory is too low for 16 worker threads. */
function checkMemory(): Finding {
  const { cores, memoryBytes } = machineLimits();
  const free = Math.min(freemem(), Math.max(0, memoryBytes - process.memoryUsage.rss()));
  const found = `${formatCores(cores)}, ${formatBytes(free)} of ${formatBytes(memoryBytes)} free`;
  const peers = Math.floor(free / BYTES_PER_THREAD);
  return free > 16 * BYTES_PER_THREAD ? { what: "machine", state: "ok", found } : {
    what: "machine",
    state: "missing",
    found,
    hint: `Free memory is low. It is enough for about ${pluralize(peers, "worker thread")}.`,
  };
}

async function checkThreads(): Promise<Finding> {
  const began = performance.now();
  const code = 'import { parentPort } from "node:worker_threads"; parentPort.postMessage("here");';
  try {
    const worker = new Worker(new URL(`data:text/javascript,${encodeURIComponent(code)}`));
    await new Promise((resolve, reject) => {
      const timer = setTimeout(
        () =>
          reject(new Error(`a worker thread did not reply within ${THREAD_START_TIMEOUT_MS} ms`)),
        THREAD_START_TIMEOUT_MS,
      );
      worker.once("message", resolve);
      worker.once("error", reject);
      worker.once("exit", () => {
        clearTimeout(timer);
        reject(new Error("a worker thread exited without replying"));
      });
    }).finally(() => worker.terminate());
    const ms = Math.round(performance.now() - began);
    return { what: "threads", state: "ok", found: `a worker thread started in ${ms} ms` };
  } catch (error) {
    const hint = "Run Deno with --allow-read, so that worker threads can load troupe's files.";
    const found = errorText(error);
    return { what: "threads", state: "wrong", found, ...(RUNTIME === "deno" && { hint }) };
  }
}

/** How long timer delays are sampled, and the interval between samples. */
const [TIMER_SAMPLING_MS, TIMER_INTERVAL_MS] = [400, 10];

/** Runs a series of timers and returns the largest delay in milliseconds. */
async function measureTimerLag(): Promise<number> {
  const from = performance.now();
  let latest = 0;
  for (let now = from; now - from < TIMER_SAMPLING_MS;) {
    await new Promise((resolve) => setTimeout(resolve, TIMER_INTERVAL_MS));
    const after = performance.now();
    latest = Math.max(latest, after - now - TIMER_INTERVAL_MS);
    now = after;
  }
  return latest;
}

/** `maxDelayMs` is the largest measured delay. Elections need punctual timers. */
export function checkTimerLag(maxDelayMs: number): Finding {
  const { timeoutMin } = PROFILES.default;
  const found = `timers fired at most ${Math.round(maxDelayMs)} ms late`;
  // Accept a timer delay below one heartbeat interval, which is a third of the minimum election
  // timeout. A longer delay can make the leader miss a heartbeat.
  if (maxDelayMs < timeoutMin / 3) return { what: "timers", state: "ok", found };
  const hint = "This machine is busy, so a healthy tracker (leader) may lose its lease. " +
    "Run fewer peers, or use longer timeouts with troupe up --profile crowd.";
  return { what: "timers", state: "missing", found, hint };
}

/** Checks that a control socket can be created, which other terminals need to reach a cluster. */
async function checkControlSocket(env: Io["env"]): Promise<Finding> {
  const what = "control socket";
  try {
    const folder = controlFolder(env);
    ensurePrivateFolder(folder);
    const path = socketPath(folder, `doctor-${process.pid}`);
    const server = createServer();
    await new Promise<void>((resolve, reject) => {
      server.once("error", reject);
      server.listen(toSocketAddress(path), resolve);
    });
    await new Promise((resolve) => server.close(resolve));
    rmSync(path, { force: true });
    return { what, state: "ok", found: folder };
  } catch (error) {
    const hint = "The commands attach, ps and down need a control socket. " +
      "On Deno, run with --allow-net and --allow-write.";
    return { what, state: "missing", found: errorText(error), hint };
  }
}

function checkRunsFolder(cwd: string): Finding {
  const what = "runs";
  const runs = join(cwd, PRIVATE_FOLDER, "runs");
  try {
    accessSync(existsSync(runs) ? runs : cwd, constants.W_OK);
    rmSync(mkdtempSync(join(existsSync(runs) ? runs : tmpdir(), "doctor-")), { recursive: true });
    return { what, state: "ok", found: runs };
  } catch (error) {
    const hint = "troupe saves runs in the current directory. Change to a writable directory.";
    return { what, state: "wrong", found: errorText(error), hint };
  }
}

/** Checks that the optional program `name` is installed, by running it with `-V`. */
async function checkProgram(io: Io, name: string, hint: string): Promise<Finding> {
  const { code } = await io.exec(name, ["-V"], false);
  return code === 0
    ? { what: name, state: "ok", found: "installed" }
    : { what: name, state: "missing", found: "not found", hint };
}

/** Returns a warning on Deno, which cannot terminate a worker thread that is stuck in a loop. */
function checkRunawayThreads(): Finding[] {
  return process.versions["deno"] === undefined ? [] : [{
    what: "runaway threads",
    state: "missing",
    found: "Deno cannot terminate a worker thread that is stuck in a loop",
    hint: "troupe abandons such a thread and counts it as a zombie, but it keeps using CPU time. " +
      "Node can terminate such threads.",
  }];
}
