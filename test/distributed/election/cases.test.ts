import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { root } from "../../root.ts";

/**
 * The election cases. The number at the start of a test title is a position in this list, counting
 * from 1. It is not a row of the table in docs/internals/election.md.
 */
const CASES: readonly string[] = [
  "starts as a follower and is silent",
  "pre-vote writes nothing, self-vote counts once it is on disk",
  "one round, every size and pattern of votes",
  "each peer can be tracker",
  "first come, first served",
  "a request in every role",
  "higher and lower epochs in any message",
  "every role steps down",
  "a candidate follows the tracker of its epoch",
  "a single peer",
  "timeouts are drawn from their range",
  "heartbeats to everybody, from trackers only",
  "a campaign while tracker",
  "T1 to T8",
  "only a live candidate cedes",
  "late grants after a cede",
  "a chain of cedes",
  "no cede to a larger URI; order of URIs",
  "all time out in one millisecond",
  "a cede is repeated, not made twice",
  "crashes around every write",
  "the completion of an old write",
  "a storm of restarts",
  "torn and missing records",
  "one peer id twice",
  "back from isolation",
  "split pre-votes",
  "duelling candidates",
  "pre-votes are refused while heartbeats are recent",
  "a tracker without its quorum",
  "a peer stuck at a higher epoch",
  "a successor once leases are over",
  "a peer that was behind",
  "resigning",
  "leases never overlap",
  "learners",
  "S1 to S7",
  "kills again and again, and a stalker",
  "the candidate dies during the vote",
  "rings, halves, random one-way graphs",
  "slow votes",
  "duplicates, disorder, loss",
  "a hanging tracker",
  "the tracker's disk stalls",
  "the registry is down, slow, stale",
  "one voter more, one voter less",
];

/** The numbers of the cases that also involve threads, disks or the registry. */
const ON_THREADS: readonly number[] = [24, 25, 34, 43, 45, 46];

test("every numbered election case has a test, and cases about threads are tested on real threads", () => {
  const core = [...casesIn("distributed/election", ""), ...casesIn("p2p/peer", "")];
  const threads = casesIn("p2p/cluster", "election");
  for (let number = 1; number <= CASES.length; number++) {
    const name = `${number} (${CASES[number - 1]})`;
    const pure = !ON_THREADS.includes(number) || number === 46;
    if (pure) {
      assert.ok(core.includes(number), `case ${name} has no test in test/distributed/election`);
    } else assert.ok(threads.includes(number), `case ${name} has no test in test/p2p/cluster`);
  }
  assert.equal(CASES.length, 46);
});

/** Returns the case numbers in a folder's test titles, such as `27, 28: ...` or `14 T1: ...`. */
function casesIn(folder: string, prefix: string): number[] {
  const path = join(root(), "test", folder);
  const files = readdirSync(path).filter((name) =>
    name.startsWith(prefix) && name.endsWith(".test.ts")
  );
  return files.flatMap((file) => {
    const source = readFileSync(join(path, file), "utf8");
    const names = source.matchAll(/^ *(?:costly\.)?test(?:If\(.*?\))?\(\s*["`](\d+[^:"`]*):/gm);
    return [...names].flatMap(([, list = ""]) =>
      list.split(", ").map((part) => Number.parseInt(part))
    );
  });
}
