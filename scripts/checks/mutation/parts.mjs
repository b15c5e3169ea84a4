// Lists the source files that `npm run test:mutation` changes, and the tests that must notice.
import { testFiles, tierOf } from "../../test/tiers.mjs";

/**
 * Source files and their tests. `direct` and `related` are prefixes of the paths of test files. The
 * files run in this order until a test fails, so list the cheap files first.
 *
 * @typedef {object} Target
 * @property {readonly string[]} sources
 * @property {readonly string[]} [only] the top-level declarations to change. Default: all code.
 * @property {readonly number[]} [lines] the lines on which a change may begin. Default: all lines.
 * @property {readonly string[]} direct
 * @property {readonly string[]} related These files run after the direct tests.
 */

/** @param {string} folder @param {string} names separated by whitespace */
function inFolder(folder, names) {
  return names.trim().split(/\s+/).map((name) => `${folder}/${name}`);
}

const CONSOLE_TESTS = {
  direct: inFolder("test/cli/console", "basic_commands. election."),
  related: inFolder("test/cli/console", "help. parse_line. list_net."),
};

/** @type {Record<string, readonly Target[]>} */
export const PARTS = {
  mailbox: [{
    sources: ["src/actors/cell/mailbox.ts"],
    direct: inFolder("test/actors/cell", "inbox. mailbox."),
    related: inFolder("test/actors", "cell/ node/ delivered."),
  }],
  registry: [{
    sources: inFolder(
      "src/actors/registry",
      "change_feed.ts dead_owners.ts gate.ts name_resolver.ts registry.ts",
    ),
    direct: inFolder("test/actors/registry", "name_ registry."),
    related: inFolder("test/actors", "registry/ supervision/nested_names."),
  }],
  election: [{
    sources: inFolder(
      "src/distributed/election",
      `lease.ts rules/boot.ts rules/candidate.ts rules/follower.ts rules/generations.ts
       rules/membership.ts rules/prevote.ts rules/roles.ts rules/slow_votes.ts rules/succession.ts
       rules/tracker.ts rules/votes.ts`,
    ),
    direct: inFolder(
      "test/distributed/election",
      "rules/ cases. commands. lost_record. persistence. basics. availability. tie_break.",
    ),
    related: inFolder("test/distributed", "voter/ election/lease. election/faults."),
  }],
  voter: [{
    sources: inFolder("src/distributed/voter", "voter.ts vote_store.ts"),
    direct: ["test/distributed/voter/"],
    related: inFolder("test/p2p/cluster", "election_requests. voters/"),
  }],
  tracker: [{
    sources: [
      ...inFolder("src/p2p/peer/tracker", "tracker_service.ts catalogue_queries.ts"),
      ...inFolder("src/p2p/sharing/catalogue", "catalogue.ts versions.ts"),
    ],
    direct: [
      "test/p2p/peer/tracker/tracker_service.",
      ...inFolder("test/p2p/sharing/catalogue", "catalogue. versions. query. announcement."),
    ],
    related: inFolder(
      "test/p2p",
      `peer/tracker/folder_mirror. peer/tracker/pages_in_flight. cluster/no_tracker.
       cluster/hostile_questions.`,
    ),
  }],
  restarts: [{
    sources: inFolder(
      "src/actors/supervision",
      "administration.ts backoff.ts decide.ts operation.ts restart.ts strategy.ts",
    ),
    direct: [
      "test/actors/supervision/decisions.",
      ...inFolder(
        "test/actors/conformance/core",
        "backoff. intensity. restart_ significant. start. stop. strategy. tree. supervisor.",
      ),
    ],
    related: inFolder(
      "test/actors",
      `conformance/core/administration. conformance/core/laws. supervision/restarts.
       supervision/stop_during_backoff. supervision/nested_names.`,
    ),
  }],
  supervision: [{
    sources: inFolder("src/p2p/cluster/supervision", "supervision_tree.ts own_actors.ts"),
    direct: inFolder("test/p2p/cluster/supervision", "supervision_tree. own_"),
    related: ["test/p2p/cluster/supervision/"],
  }],
  peers: [{
    sources: ["src/p2p/cluster/peers/peer_lifecycle.ts"],
    direct: ["test/p2p/cluster/peers/"],
    related: inFolder("test/p2p/cluster", "faults/manual. supervision/peer_supervisor."),
  }],
  uploads: [{
    sources: ["src/p2p/peer/uploads.ts", "src/p2p/sharing/upload/upload_queue.ts"],
    direct: ["test/p2p/peer/uploads.", "test/p2p/sharing/upload/upload_"],
    related: ["test/p2p/sharing/upload/", "test/p2p/peer/download/slow_holder."],
  }],
  scheduler: [{
    sources: inFolder(
      "src/p2p/sharing/download",
      `chunk_rarity.ts holder_health.ts holder_poll.ts schedule.ts scheduler.ts swarm.ts
       swarm_member.ts`,
    ),
    direct: ["test/p2p/sharing/download/rules/"],
    related: inFolder("test/p2p/sharing/download", "holder_health. scheduling. download."),
  }],
  console: [
    {
      sources: ["src/cli/console/commands/files.ts"],
      only: [
        "listMy",
        "listNet",
        "reportIncompleteList",
        "refresh",
        "printSharedFiles",
        "search",
        "sortSearchResults",
        "parseSearchArguments",
        "askName",
        "formatSearchResults",
      ],
      ...CONSOLE_TESTS,
    },
    {
      sources: ["src/cli/console/commands/state.ts"],
      only: ["status", "reportWarnings", "formatPeerStatus"],
      ...CONSOLE_TESTS,
    },
    {
      sources: ["src/cli/faults/elections.ts"],
      only: ["election", "matchRejectedElection"],
      ...CONSOLE_TESTS,
    },
    {
      sources: ["src/cli/console/commands/lifecycle.ts"],
      only: ["quit", "quitPeer", "stopPeer"],
      ...CONSOLE_TESTS,
    },
  ],
};

/** Only the `unit` tier is used, because tests that use real time can fail on a busy machine. */
export const UNIT_TESTS = testFiles().filter((path) => tierOf(path) === "unit");

/** Keeps each process well below the CPU limit that detects endless loops. */
const MAX_FILES_PER_GROUP = 8;

/**
 * Returns a target's direct test files, and then its other related files, in groups that each run
 * in one process.
 *
 * @param {Target} target
 */
export function listTestGroups({ direct, related }) {
  const select = (prefixes) =>
    prefixes.flatMap((prefix) => UNIT_TESTS.filter((path) => path.startsWith(prefix)));
  const files = [...new Set([...select(direct), ...select(related)])];
  const groups = [];
  for (let start = 0; start < files.length; start += MAX_FILES_PER_GROUP) {
    // Simulations need the library before the first test is defined. See
    // `scripts/test/together.mjs`.
    groups.push(["src/testing.ts", ...files.slice(start, start + MAX_FILES_PER_GROUP)]);
  }
  return groups;
}
