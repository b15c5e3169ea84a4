// The modules that common programs load, including those that they import lazily. groups.mjs lays
// out dist/lib/ for these programs.

const THREAD = ["src/actor.ts", "src/actors/runtime/threads/worker_main.ts"];
const SYSTEM = ["src/actor.ts", "src/actors/runtime/threads/worker_backend.ts"];
const CLI = ["src/cli/run.ts", "src/cli/process_io.ts", "src/lab/core/console_echo.ts"];

/** The programs whose modules are grouped. */
export const MAIN_PROGRAMS = [
  THREAD,
  [...THREAD, ...SYSTEM],
  [...SYSTEM, "src/keys/setup/install.ts", "src/keys/storage/sqlite/sqlite_router.ts"],
  [...SYSTEM, "src/mod.ts"],
  [...SYSTEM, "src/mod.ts", "src/p2p/cluster/start_cluster.ts"],
  // `troupe check` needs bisect.ts. Listing it here keeps it out of the group of real threads.
  ["src/testing.ts", "src/actors/util/bisect.ts"],
  CLI,
  [...SYSTEM, ...listCommands("lab/report")],
];

/**
 * The programs that need only some of those modules. Each splits groups, so that it need not load
 * the rest, and thereby costs the main programs some files. Commands that need similar modules
 * therefore count as one program, and all but the lightest take a system's modules undivided.
 */
export const OTHER_PROGRAMS = [
  [
    ...listCommands("demo", "doctor", "init", "lab/compare", "lab/runs", "lab/show", "lab/verify"),
    "src/lab/run_folder/outcome.ts",
  ],
  [
    ...SYSTEM,
    ...listCommands("explain", "cluster/up", "lab/check", "lab/export"),
    "src/lab/programs/load_scenario.ts",
    "src/lab/scenario/parse_scenario.ts",
    "src/lab/scenario/file_schema.ts",
    "src/lab/cluster/memory_estimate.ts",
  ],
  [...SYSTEM, ...listCommands("cluster/attach", "cluster/watch", "lab/test"), "src/lab.ts"],
  [
    ...SYSTEM,
    ...listCommands("lab/fuzz", "lab/replay", "lab/run"),
    "src/lab/sweep/mod.ts",
    "src/lab/cluster/cluster_subject.ts",
    "src/lab/cluster/simulated_stage.ts",
  ],
];

/** Returns the modules of the CLI with the given commands. @param {readonly string[]} names */
function listCommands(...names) {
  return [...CLI, ...names.map((name) => `src/cli/commands/${name}.ts`)];
}
