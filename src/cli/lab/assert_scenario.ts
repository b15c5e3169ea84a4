// Runs `troupe run` or `troupe fuzz` inside a user's test.

import { AssertionError } from "node:assert";
import { Writable } from "node:stream";
import { fileURLToPath } from "node:url";
import { InvalidOptionError } from "../../actors/mod.ts";
import { checkBoolean, checkKeys, checkOptions, checkSignal } from "../../actors/validate.ts";
import type { SystemFuzzKind } from "../../lab/core/schedule/schedule.ts";

/** Options of {@linkcode assertScenario}. */
export interface AssertScenarioOptions {
  /**
   * Whether random faults replace the faults of the file, as in `troupe fuzz`. The search ends at
   * the first failure. Default: `false`.
   */
  readonly fuzz?: boolean;
  /** Number of consecutive seeds. Default: 100 with `fuzz`, and otherwise as in `troupe run`. */
  readonly runs?: number;
  /** The first seed. Default: 1 with `fuzz`, and otherwise the file's seed, or 1. */
  readonly seed?: number;
  /**
   * Values that override those of the file, by path, such as `{ "params.nodes": 5 }`. A string is
   * parsed as YAML, as with `--set`.
   */
  readonly set?: Readonly<Record<string, unknown>>;
  /** The kinds of random fault. Requires `fuzz`. Default: those of `troupe fuzz`. */
  readonly faults?: readonly SystemFuzzKind[];
  /** Number of threads that simulate. Default: that of the command. */
  readonly jobs?: number;
  /** Cancels the runs when aborted, such as the `signal` of a test. */
  readonly signal?: AbortSignal;
}

const OPTIONS: readonly (keyof AssertScenarioOptions)[] = [
  "fuzz",
  "runs",
  "seed",
  "set",
  "faults",
  "jobs",
  "signal",
];

const DEFAULT_FUZZ_RUNS = 100;

/**
 * Runs or fuzzes a scenario file, and resolves only if the command would exit with code 0. It prints
 * nothing, and saves its runs in `.troupe/runs` as the command does.
 *
 * @param file A file URL, or a path that is relative to the working directory.
 * @throws AssertionError if a run fails, the result is inconclusive, or the command rejects the
 * file or a value. The message has the command's output, which says how to replay a failure.
 * @throws InvalidOptionError if an option is unknown or does not apply.
 * @throws The signal's reason if it is aborted.
 *
 * @example
 * ```ts
 * import { test } from "node:test";
 * import { assertScenario } from "troupe/lab";
 * test("Raft survives random faults", () => assertScenario("raft.yaml", { fuzz: true }));
 * ```
 */
export async function assertScenario(
  file: string | URL,
  options: AssertScenarioOptions = {},
): Promise<void> {
  const argv = toCommandLine(file, options);
  // Imported lazily, so that other users of the lab do not load the command line.
  const [{ main }, { embeddedIo }, { EXIT }, { shellWord }] = await Promise.all([
    import("../run.ts"),
    import("../process_io.ts"),
    import("../exit_codes.ts"),
    import("../shell.ts"),
  ]);
  let output = "";
  const collector = new Writable({
    write(chunk, _encoding, done) {
      output += chunk;
      done();
    },
  });
  const { signal } = options;
  const io = embeddedIo(collector, signal);
  signal?.throwIfAborted();
  const code = await main([...argv, "--quiet", "--color=never"], io);
  signal?.throwIfAborted();
  if (code === EXIT.ok) return;
  const command = [io.called, ...argv.map(shellWord)].join(" ");
  const outcome = code === EXIT.inconclusive ? "was inconclusive" : "failed";
  throw new AssertionError({
    message: `${command} ${outcome}\n\n${output.trimEnd()}`,
    stackStartFn: assertScenario,
  });
}

/** The command checks the values, so that both accept the same ones. */
function toCommandLine(file: string | URL, options: AssertScenarioOptions): string[] {
  checkKeys(options, OPTIONS);
  const { fuzz, runs, seed, set = {}, faults, jobs, signal } = options;
  checkBoolean(fuzz, "fuzz");
  checkOptions(set, "set");
  checkSignal(signal);
  if (typeof file !== "string" && !(file instanceof URL)) {
    throw new InvalidOptionError("file", file, "the path or the URL of a scenario file");
  }
  if (faults !== undefined && !fuzz) {
    throw new InvalidOptionError("fuzz", fuzz, "true, because faults is set");
  }
  const path = String(file).startsWith("file:") ? fileURLToPath(file) : String(file);
  const values = fuzz
    ? { seed: seed ?? 1, seeds: runs ?? DEFAULT_FUZZ_RUNS, faults, jobs }
    : { seed, runs, jobs };
  return [
    fuzz ? "fuzz" : "run",
    path.startsWith("-") ? `./${path}` : path,
    ...Object.entries(values).flatMap(([name, value]) =>
      value === undefined ? [] : [`--${name}`, String(value)]
    ),
    ...Object.entries(set).flatMap(([key, value]) => ["--set", `${key}=${toYaml(key, value)}`]),
    ...fuzz ? ["--bail"] : [],
  ];
}

function toYaml(key: string, value: unknown): string {
  const text = typeof value === "string" ? value : JSON.stringify(value);
  if (text === undefined) throw new InvalidOptionError(`set["${key}"]`, value, "a JSON value");
  return text;
}
