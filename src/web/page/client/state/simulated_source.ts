// The data sources of the simulation page. They simulate scenarios in Web Workers, or replay the
// saved runs of a report.

import * as comlink from "comlink";
import type { TraceLine } from "../../../../lab/run/mod.ts";
import type { EmbeddedRun } from "../../embedded_run.ts";
import type { Simulator, WorkerListener } from "../../simulator/main.ts";
import type {
  ManualFault,
  RunListener,
  RunSpec,
  ScenarioControls,
  SeedResult,
  Source,
  SourceCapabilities,
  Trace,
} from "../../source.ts";

/** A simulator running in a worker, and the blob URL of its script for starting more workers. */
interface SimulatorWorker {
  readonly url: string;
  readonly simulator: comlink.Remote<Simulator>;
}

/** Simulates a cluster in a Web Worker and streams the trace to the page. */
export class SimulatedSource implements Source, ScenarioControls {
  readonly can: SourceCapabilities = { back: true, refusal: () => undefined };
  readonly #script: () => Promise<Blob>;
  #started: Promise<SimulatorWorker> | undefined;
  /** A second simulator worker, for simulations that run in the background without being played. */
  #backgroundSimulator: comlink.Remote<Simulator> | undefined;
  #backgroundQueue: Promise<unknown> = Promise.resolve();
  #listener: RunListener | undefined;
  readonly #changeListeners = new Set<(spec: RunSpec) => void>();
  /**
   * The listener that receives the current simulation from the worker. An earlier simulation may
   * still send output to its own listener, and that output is ignored.
   */
  #workerListener: WorkerListener | undefined;
  /** The precomputed start of the first run. It is displayed while the simulator loads. */
  #precomputedOpening: Trace | undefined;
  #spec: RunSpec;

  /**
   * @param script loads the simulator's script. It is called when the first simulation starts.
   * @param opening the precomputed start of the trace of `spec`, if the page includes it
   */
  constructor(script: () => Promise<Blob>, spec: RunSpec, opening?: Trace) {
    this.#script = script;
    this.#spec = spec;
    this.#precomputedOpening = opening;
  }

  get scenarios(): ScenarioControls {
    return this;
  }

  get spec(): RunSpec {
    return this.#spec;
  }

  watch(listener: RunListener): void {
    this.#listener = listener;
    this.play(this.#spec);
  }

  play(spec: RunSpec): void {
    this.#spec = spec;
    for (const fn of this.#changeListeners) fn(spec);
    const forward = (notify: (listener: RunListener) => void): void => {
      if (this.#workerListener === listener) notify(this.#listener!);
    };
    // The number of trace lines by which the page is ahead of the simulator. The page may already
    // have played a precomputed start of the trace. The simulator sends those lines again, so they
    // are skipped.
    let ahead = 0;
    const listener: WorkerListener = {
      begin: (run) => forward((listener) => ahead === 0 && listener.begin(run)),
      addLines(text, known) {
        const all: readonly TraceLine[] = JSON.parse(text);
        const lines = all.slice(ahead);
        ahead = Math.max(0, ahead - all.length);
        forward((listener) => listener.addLines(lines, known));
      },
      end: (ending) => forward((listener) => listener.end(ending)),
      reportProblems: (lines) => forward((listener) => listener.reportProblems(lines)),
    };
    this.#workerListener = listener;
    const opening = this.#precomputedOpening;
    this.#precomputedOpening = undefined;
    if (opening !== undefined) {
      const { run, lines } = opening;
      ahead = lines.length;
      forward((listener) => {
        listener.begin(run);
        listener.addLines(lines, lines.at(-1)?.t ?? 0);
      });
    }
    this.perform(spec, listener).catch((error: Error) => listener.reportProblems([error.message]));
  }

  protected async perform(spec: RunSpec, listener: WorkerListener): Promise<void> {
    const { simulator } = await this.#start();
    // Skip this simulation if the user requested another one while the worker was starting.
    if (this.#workerListener === listener) await simulator.play(spec, comlink.proxy(listener));
  }

  /** Starts the simulator's worker on the first call, and returns the same worker afterwards. */
  #start(): Promise<SimulatorWorker> {
    return this.#started ??= this.#script().then((script) => {
      const url = URL.createObjectURL(script);
      const worker = new Worker(url);
      worker.onerror = ({ message = "this browser cannot run it" }) =>
        this.#workerListener?.reportProblems([`The simulator failed: ${message}`]);
      return { url, simulator: comlink.wrap<Simulator>(worker) };
    });
  }

  async inject(fault: ManualFault, at: number): Promise<void> {
    const spec = this.#spec;
    const { simulator } = await this.#start();
    const text = await simulator.withFault(spec.text, fault, at);
    if (await simulator.isLateFault(spec, at)) {
      await this.#runInBackground((background) => background.checkLateFault(spec, text, at));
    }
    this.play({ ...spec, text });
  }

  async edit(text: string): Promise<void> {
    const spec = this.#spec;
    const { simulator } = await this.#start();
    const [before, typed] = [await simulator.readSeed(spec.text), await simulator.readSeed(text)];
    this.play({ ...spec, text, seed: typed === before ? spec.seed : typed ?? spec.seed });
  }

  async export(): Promise<string> {
    return await (await this.#start()).simulator.exportRun(this.#spec);
  }

  async omitFault(id: string): Promise<RunSpec> {
    const { simulator } = await this.#start();
    return { ...this.#spec, text: await simulator.withoutFault(this.#spec.text, id) };
  }

  simulateInBackground(spec: RunSpec, ms: number): Promise<Trace> {
    return this.#runInBackground((simulator) => simulator.trace(spec, ms));
  }

  evaluate(spec: RunSpec): Promise<SeedResult> {
    return this.#runInBackground((simulator) => simulator.evaluate(spec));
  }

  /** Queues `task` for the second simulator, because a thread simulates one run at a time. */
  #runInBackground<T>(task: (simulator: comlink.Remote<Simulator>) => Promise<T>): Promise<T> {
    const result = this.#backgroundQueue.then(async () => {
      this.#backgroundSimulator ??= comlink.wrap<Simulator>(new Worker((await this.#start()).url));
      return await task(this.#backgroundSimulator);
    });
    this.#backgroundQueue = result.catch(() => {});
    return result;
  }

  onChange(fn: (spec: RunSpec) => void): void {
    this.#changeListeners.add(fn);
  }

  async runSeeds(
    seeds: readonly string[],
    onResult: (result: SeedResult) => void,
    signal: AbortSignal,
  ): Promise<void> {
    const spec = this.#spec;
    const { url } = await this.#start();
    const left = [...seeds];
    const aborted = new Promise<undefined>((resolve) => {
      signal.addEventListener("abort", () => resolve(undefined), { once: true });
    });
    const work = async (): Promise<void> => {
      const worker = new Worker(url);
      const simulator = comlink.wrap<Simulator>(worker);
      try {
        for (let seed = left.shift(); seed !== undefined; seed = left.shift()) {
          const result = await Promise.race([simulator.evaluate({ ...spec, seed }), aborted]);
          if (result === undefined) return;
          onResult(result);
        }
      } finally {
        worker.terminate();
      }
    };
    // Leave one core free for rendering.
    const workers = Math.min(Math.max(1, navigator.hardwareConcurrency - 1), 8);
    await Promise.all(Array.from({ length: workers }, work));
  }
}

/**
 * Replays the saved runs of a report. Any other run is simulated, so the user can inject a fault at
 * any point of a saved run and see how the run continues.
 */
export class SavedRunSource extends SimulatedSource {
  override readonly can: SourceCapabilities;
  readonly runs: readonly EmbeddedRun[];
  readonly #loadTrace: (index: number) => Promise<string>;
  /**
   * The saved run that the next `perform()` must replay, or `"simulated"` to force a simulation. If
   * unset, `perform()` looks for a saved run with the same scenario and seed.
   */
  #nextRun: EmbeddedRun | "simulated" | undefined;
  #shown: EmbeddedRun | undefined;

  /**
   * @param script loads the simulator's script
   * @param runs the saved runs. The first run is displayed initially.
   * @param linesOf loads the trace of the run with the given index, as JSON
   */
  constructor(
    script: () => Promise<Blob>,
    runs: readonly [EmbeddedRun, ...EmbeddedRun[]],
    linesOf: (index: number) => Promise<string>,
  ) {
    super(script, runs[0].spec);
    this.can = {
      back: true,
      onlyReplay: runs[0].hasPolicy === true,
      refusal: () =>
        this.#shown?.repeats === false
          ? "A run on real threads cannot be changed. Switch to the simulated run first"
          : undefined,
    };
    this.runs = runs;
    this.#loadTrace = linesOf;
    this.#nextRun = runs[0];
  }

  /** The saved run that is displayed, or undefined if a simulation is displayed. */
  get shown(): EmbeddedRun | undefined {
    return this.#shown;
  }

  /** Displays a saved run as it was recorded. */
  show(run: EmbeddedRun): void {
    this.#nextRun = run;
    this.play(run.spec);
  }

  /** Simulates the scenario and seed of the displayed run. */
  simulate(): void {
    this.#nextRun = "simulated";
    this.play(this.spec);
  }

  /** Streams a matching saved run to `listener`, or simulates `spec` if there is no such run. */
  protected override async perform(spec: RunSpec, listener: WorkerListener): Promise<void> {
    const next = this.#nextRun ??
      this.runs.find(({ repeats, spec: { text, seed } }) =>
        repeats && text === spec.text && seed === spec.seed
      );
    this.#nextRun = undefined;
    const run = next === "simulated" ? undefined : next;
    this.#shown = run;
    if (run === undefined) return await super.perform(spec, listener);
    const lines = await this.#loadTrace(this.runs.indexOf(run));
    listener.begin(run.run);
    listener.addLines(lines, run.ms);
    listener.end(run.ending);
  }
}
