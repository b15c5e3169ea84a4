// `troupe demo`: starts a cluster in a temporary folder, runs the demo steps on it, and prints its
// events.

import { mkdir, mkdtemp, realpath, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Option } from "commander";
import { pluralize } from "../../actors/util/text.ts";
import { formatBytes } from "../../actors/util/units.ts";
import type { Cluster, ClusterOptions } from "../../p2p/cluster/api.ts";
import { narrate } from "../../p2p/cluster/events/narrate.ts";
import { OverloadDetector } from "../../p2p/cluster/events/overload.ts";
import { ElectionLog, TakeoverExplainer } from "../event_analysis.ts";
import { Checks, DEFAULT_FILM_BYTES, makeDemoFiles, runDemoSteps } from "../demo_steps.ts";
import { errorText, Interrupted } from "../errors.ts";
import { EXIT } from "../exit_codes.ts";
import { colorByTone, type Style } from "../io.ts";
import {
  createLiveRegion,
  type LiveRegion,
  printProgressPeriodically,
} from "../terminal/live_region.ts";
import { isMachineBusy } from "../machine_load.ts";
import { findUpgradeHint } from "../runtime_version.ts";
import { parseSizeOption } from "../parser/parse_options.ts";
import { jsonLine } from "../text/json.ts";
import { StartupProgress } from "../up/starting.ts";
import { VERSION } from "../../actors/util/version.ts";
import { excludePauses, pause, unlessAborted, Watchdog } from "../waiting.ts";
import type { CliCommand, CommandContext } from "./command.ts";
import { REAL_TIMERS } from "../../actors/runtime/threads/real_timers.ts";

/** The demo fails after this long without progress, so that an unattended run always terminates. */
const STALL_TIMEOUT_MS = 25_000;
/** The pause between two steps on an interactive terminal. */
const STEP_PAUSE_MS = 900;
/** The timers of the demo's time limits, which a slow machine extends. */
const PATIENT_TIMERS = excludePauses(REAL_TIMERS);

function formatNextSteps(called: string): string {
  const lines = [
    ["up", "start your own cluster with a console"],
    ["up --share <folder>", "start a cluster that shares your files"],
    ["--help", "list more commands"],
  ].map(([words = "", what]) => `${called} ${words.padEnd(22)}  ${what}`);
  return `Try:  ${lines.join("\n      ")}`;
}

export const demo: CliCommand = {
  examples: [
    ["troupe demo", "run the tour; exits with code 1 if a check fails"],
    ["troupe demo -q", "print only the checks"],
    ["troupe demo --json", "print the checks as JSON and the narration to stderr"],
  ],
  configure(command) {
    command.addOption(
      new Option("--size <bytes>", "size of the large sample file, such as 64MiB")
        .argParser(parseSizeOption).default(DEFAULT_FILM_BYTES, formatBytes(DEFAULT_FILM_BYTES)),
    );
  },
  run: (options, context) => runDemo(Number(options["size"]), context),
};

/** `filmSize` is the size of the large sample file in bytes. Returns the exit code. */
async function runDemo(filmSize: number, context: CommandContext): Promise<number> {
  const { io, json } = context;
  const start = performance.now();
  // With --json, stdout carries the check results, so the narration goes to stderr.
  const [stream, out] = json ? [io.stderr, context.err] : [io.stdout, context.out];
  const region = createLiveRegion(stream, io.env);
  const atMs = (): number => Math.round(performance.now() - start);
  const stamp = (ms: number): string => `${(ms / 1_000).toFixed(2).padStart(6)}s`;
  using events = new ReorderBuffer();
  let last = 0;
  // Never let timestamps go backwards, even if an event arrives late.
  const line = (text: string, ms: number): void => {
    last = Math.max(last, ms);
    if (!context.quiet) region.log(`${out.dim(stamp(last))}  ${text}`);
  };
  // Print the buffered events first, because they happened before this message.
  const print = (text: string): void => {
    events.flush();
    line(text, atMs());
  };
  const happened = (text: string, agoMs: number): void => {
    const ms = atMs() - agoMs;
    events.add(ms, () => line(text, ms));
  };
  const checks = new Checks((mark, text) => {
    events.flush();
    if (json) {
      return void io.stdout.write(jsonLine({ check: text, ok: mark === "ok", atMs: atMs() }));
    }
    const shown = mark === "ok" ? out.green("ok  ") : out.red("FAIL");
    region.log(`${out.dim(stamp(atMs()))}  ${shown}  ${text}`);
  });
  const folder = await realpath(await mkdtemp(join(tmpdir(), "troupe-demo-")));
  try {
    await runOnNewCluster(context, folder, filmSize, {
      region,
      checks,
      print,
      logEvent: happened,
      out,
    });
  } catch (error) {
    if (error instanceof Interrupted) throw error;
    checks.check("the demo completes", false, errorText(error));
  } finally {
    region[Symbol.dispose]();
    await rm(folder, { recursive: true, force: true, maxRetries: 5 });
  }
  print("stopped the cluster and removed the temporary files");
  const { passed, failed } = checks;
  if (json) io.stdout.write(jsonLine({ passed, failed }));
  else {
    region.log(
      failed === 0
        ? out.green(`\n${pluralize(passed, "check")} ok`)
        : out.red(`\n${failed} of ${passed + failed} checks FAILED`),
    );
  }
  if (!context.quiet) region.log(`\n${formatNextSteps(io.called)}`);
  if (failed === 0) return EXIT.ok;
  const hint = findUpgradeHint(io.runtime);
  if (hint !== undefined) io.stderr.write(`\n${hint} This is ${io.runtime}.\n`);
  return EXIT.failed;
}

interface DemoOutput {
  readonly region: LiveRegion;
  readonly out: Style;
  readonly checks: Checks;
  readonly print: (text: string) => void;
  /** Prints an event that happened `agoMs` milliseconds ago, in chronological order. */
  readonly logEvent: (text: string, agoMs: number) => void;
}

async function runOnNewCluster(
  context: CommandContext,
  folder: string,
  filmSize: number,
  tools: DemoOutput,
): Promise<void> {
  const { io, quiet } = context;
  const { region, checks, print, logEvent, out } = tools;
  const show = (text: string): void => {
    if (!quiet) region.log(text.replace(/^/gm, "         "));
  };
  const shared = join(folder, "shared");
  await mkdir(shared);
  if (!quiet) region.log(`${out.bold(`troupe ${VERSION}`)} - ${io.runtime}\n`);
  let cluster: Cluster | undefined;
  try {
    const files = await makeDemoFiles(shared, filmSize, context.signal);
    context.signal.throwIfAborted();
    print("created a temporary folder of sample files for each of 5 peers; starting the peers");

    // On a busy machine, peers would mistake a slow tracker for a failed one.
    const busy = await isMachineBusy(context.signal);
    if (busy) {
      print("this machine is busy, so the peers use longer timeouts (--profile crowd)");
    }
    const started = await start(context, region, {
      peers: 5,
      shared,
      folder: join(folder, "run"),
      ...(busy && { profile: "crowd" }),
    });
    cluster = started;
    // The start is not watched, because it has time limits of its own, and on Deno it may first
    // download packages.
    using standstill = new Watchdog(STALL_TIMEOUT_MS, PATIENT_TIMERS);
    const signal = AbortSignal.any([context.signal, standstill.signal]);
    print(`peer-1..5 started in 5 worker threads, seed ${cluster.seed}`);
    const elections = new ElectionLog();
    const takeovers = new TakeoverExplainer(() => started.view());
    const machine = new OverloadDetector();
    using _events = cluster.on("*", (event) => {
      elections.add(event);
      const [narration, why] = [narrate(event), takeovers.add(event)];
      if (narration?.level === "headline" || event.kind === "election.win" && narration) {
        const ago = Math.max(0, started.time.now() - event.at);
        logEvent(`${colorByTone(narration, out)}${why === undefined ? "" : `, ${why}`}`, ago);
      }
      machine.add(event);
      const warning = machine.takeWarning("If a check fails, close other programs and try again");
      if (warning !== undefined) print(out.yellow(warning));
    });
    const { beat: ms = STEP_PAUSE_MS } = io;
    const beat = (): Promise<void> => region.live ? pause(ms, signal) : Promise.resolve();
    await runDemoSteps({
      cluster,
      files,
      elections,
      checks,
      region,
      signal,
      timers: PATIENT_TIMERS,
      print,
      show,
      pauseForReader: beat,
      reportProgress: () => standstill.reset(),
    });
  } finally {
    if (cluster !== undefined) await closeOrExit(cluster, context);
  }
}

/**
 * Starts the cluster and shows progress, because the first start on Deno takes seconds while each
 * thread compiles its modules.
 */
async function start(
  context: CommandContext,
  region: LiveRegion,
  options: ClusterOptions & { readonly peers: number },
): Promise<Cluster> {
  using starting = new StartupProgress(region, options.peers, context.signal);
  using _alive = printProgressPeriodically(context, () => starting.text);
  return await context.io.createCluster({
    ...options,
    onEvent: (event) => starting.handleEvent(event),
  });
}

/** Closes the cluster, and exits the process with an error if the shutdown makes no progress. */
async function closeOrExit(cluster: Cluster, { io }: CommandContext): Promise<void> {
  using standstill = new Watchdog(STALL_TIMEOUT_MS, PATIENT_TIMERS);
  using _progress = cluster.on("peer.down", () => standstill.reset());
  try {
    await unlessAborted(cluster.close(), standstill.signal);
  } catch (error) {
    if (!standstill.signal.aborted) throw error;
    io.stderr.write(`error: The cluster did not shut down: ${errorText(error)}\n`);
    io.exit(EXIT.failed);
  }
}

/** How long an event waits for earlier events, which may arrive later from other threads. */
const REORDER_WINDOW_MS = 150;

/** Briefly buffers output from several threads, and emits it in timestamp order. */
export class ReorderBuffer implements Disposable {
  readonly #waiting: { readonly at: number; readonly print: () => void }[] = [];
  #timer: ReturnType<typeof setTimeout> | undefined;

  /**
   * Schedules `emit` to run after the callbacks of all earlier events. `at` is in milliseconds on a
   * shared clock.
   */
  add(at: number, emit: () => void): void {
    this.#waiting.push({ at, print: emit });
    this.#timer ??= setTimeout(() => this.flush(), REORDER_WINDOW_MS);
  }

  /** Immediately runs all buffered callbacks in timestamp order. */
  flush(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    for (const { print: tell } of this.#waiting.splice(0).sort((a, b) => a.at - b.at)) tell();
  }

  [Symbol.dispose](): void {
    this.flush();
  }
}
