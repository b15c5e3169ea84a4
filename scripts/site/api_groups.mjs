// Assigns each export of the API to the task that it serves, by its source file.

/** The groups in reading order. The first pattern that matches a source path wins. */
const TASKS = /** @type {const} */ ([
  ["Define an actor", /^src\/actors\/(definition|context|options|store|channel)\.ts/],
  ["Call an actor", /^src\/actors\/(ref|protocol|codec\/transfer|ids)\.ts/],
  [
    "Listen for events",
    /^src\/.*\/(event_types|event_map|runtime_events|events\/fault_events)\.ts/,
  ],
  [
    "Start a system",
    /^src\/(simulation\/entry\/|actors\/runtime\/(threads\/|core\/(?!inspect|fault)))/,
  ],
  [
    "Store the state of keys",
    /^src\/(keys\/(?!router\/keyed|overload)|actors\/((entries|job|job_queue|state)\.ts|key_protocol\/)|distributed\/database\/)/,
  ],
  ["Supervise actors", /^src\/(actors\/(supervision\/|exit_reason\.ts)|keys\/router\/)/],
  ["Find actors by name", /^src\/actors\/(registry\/|naming\.ts)/],
  ["Run tasks in a worker pool", /^src\/actors\/pool\//],
  ["Inspect a running system", /^src\/actors\/(observer\/|runtime\/core\/inspect|host\.ts)/],
  ["Use the clock, the disk and randomness", /^src\/actors\/(clock|disk|random)\.ts/],
  ["Connect machines", /^src\/(distributed\/(net|singleton|voter)\/|actors\/lease\.ts)/],
  ["Inject faults", /^src\/(actors\/runtime\/(core\/)?fault|p2p\/cluster\/(api\/)?fault)/],
  ["Run a file-sharing cluster", /^src\/(p2p|distributed\/election)\//],
  ["Test in a simulation", /^src\/simulation\/(?!testing\/)/],
  ["Check histories and crash recovery", /^src\/simulation\/testing\//],
  ["Write a scenario", /^src\/lab\/(programs|scenario|system|core\/schedule)\//],
  ["Run a scenario", /^src\/(lab\/(run\/|core\/(?!statistics))|cli\/lab\/)/],
  ["Analyze results", /^src\/(lab\/(core\/statistics|summary)|web)\//],
  ["Fuzz and shrink", /^src\/lab\/(fuzz|shrink|cluster\/machine_fuzz|election\/mutants)\//],
]);

/** All group titles, in the order in which a module's page lists them. */
export const GROUP_TITLES = [
  ...TASKS.map(([title]) => title),
  "Handle errors",
  "Other",
];

/**
 * Returns the title of the group of an export. An export from an unlisted folder goes to "Other".
 *
 * @param {string} name
 * @param {string} path the source file that declares the export, relative to the repository
 */
export function findGroup(name, path) {
  if (name.endsWith("Error") || path === "src/actors/errors.ts") return "Handle errors";
  return TASKS.find(([, pattern]) => pattern.test(path))?.[0] ?? "Other";
}
