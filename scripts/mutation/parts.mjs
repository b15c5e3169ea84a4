// Lists the source files that `npm run test:mutation` changes, and the tests that must notice.
import { testFiles, tierOf } from "../test_tiers.mjs";

/** `direct` and `related` are prefixes of the paths of test files. */
export const PARTS = {
  mailbox: {
    sources: ["src/actors/cell/mailbox.ts"],
    direct: ["test/actors/cell/inbox.", "test/actors/cell/mailbox."],
    related: ["test/actors/cell/", "test/actors/node/", "test/actors/delivered."],
  },
  registry: {
    sources: ["src/actors/registry/name_resolver.ts", "src/actors/registry/registry.ts"],
    direct: ["test/actors/registry/name_", "test/actors/registry/registry."],
    related: ["test/actors/registry/", "test/actors/supervision/nested_names."],
  },
  voter: {
    sources: ["src/distributed/voter/voter.ts", "src/distributed/voter/vote_store.ts"],
    direct: ["test/distributed/voter/"],
    related: ["test/p2p/cluster/election_requests.", "test/p2p/cluster/voters/"],
  },
  uploads: {
    sources: ["src/p2p/peer/uploads.ts", "src/p2p/sharing/upload/upload_queue.ts"],
    direct: ["test/p2p/peer/uploads.", "test/p2p/sharing/upload/upload_"],
    related: ["test/p2p/sharing/upload/", "test/p2p/peer/download/slow_holder."],
  },
  supervision: {
    sources: [
      "src/p2p/cluster/supervision/supervision_tree.ts",
      "src/p2p/cluster/supervision/own_actors.ts",
    ],
    direct: ["test/p2p/cluster/supervision/supervision_tree.", "test/p2p/cluster/supervision/own_"],
    related: ["test/p2p/cluster/supervision/"],
  },
};

/**
 * Returns a part's direct test files, and then its other related files. Only the `unit` tier is
 * used, because tests that use real time can fail on a busy machine.
 *
 * @param {{ direct: readonly string[], related: readonly string[] }} part
 */
export function listTestGroups({ direct, related }) {
  const files = testFiles().filter((path) => tierOf(path) === "unit");
  const select = (prefixes) =>
    prefixes.flatMap((prefix) => files.filter((path) => path.startsWith(prefix)));
  const first = select(direct);
  return [first, select(related).filter((path) => !first.includes(path))];
}
