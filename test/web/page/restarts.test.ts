import assert from "node:assert/strict";
import { test } from "node:test";
import { costly } from "../../support/costly.ts";
import { indexEvents, simulateFrames } from "./frames.ts";

const CRASH = { at: "10ms", do: "crash", who: 2 };
const ONE_FOR_ALL = { supervisor: { strategy: "one_for_all" } };

const CASES: readonly [title: string, cluster: object, faults: object[], marked: number[]][] = [
  ["a crash", {}, [CRASH], [2]],
  ["a held crash", {}, [{ ...CRASH, hold: true }], []],
  ["a crash with a duration", {}, [{ ...CRASH, for: "5s" }], []],
  ["a crash without restarts", { restart: false }, [CRASH], []],
  ["a held crash under one_for_all", ONE_FOR_ALL, [{ ...CRASH, hold: true }], [1, 3]],
  ["a crash under rest_for_one", { supervisor: { strategy: "rest_for_one" } }, [CRASH], [2, 3]],
  ["too many restarts", { supervisor: { intensity: 0 } }, [CRASH], [1, 2, 3]],
  ["the supervisor's crash", ONE_FOR_ALL, [{ at: "10ms", do: "supervisor" }], [1, 2, 3]],
];

for (const [title, cluster, faults, marked] of CASES) {
  costly.test(`the diagram marks exactly the peers that restart after ${title}`, async () => {
    const frameAt = await simulateFrames({
      cluster: { peers: 3, ...cluster },
      faults,
      until: "1s",
    });
    const [during, after] = [frameAt(300).peers, frameAt(990).peers];
    assert.equal(during[1]!.role, "down");
    assert.deepEqual(during.flatMap(({ awaitsRestart }, i) => awaitsRestart ? i + 1 : []), marked);
    for (const [i, { role, awaitsRestart }] of during.entries()) {
      assert.equal(awaitsRestart, role === "down" && after[i]!.role !== "down");
      assert.equal(after[i]!.awaitsRestart, false);
    }
  });
}

const RESTART = { kind: "supervisor.restart", data: { id: "a", delay: 500 } };

test("a hold cancels a pending restart, and lasts until the peer is up", () => {
  const [held, up] = ["peer.held", "peer.up"].map((kind) => ({ kind, peer: "a" }));
  const { restarts } = indexEvents(["a"], [RESTART, held!, RESTART, up!, RESTART]);
  assert.deepEqual([0, 1, 2, 3, 4].filter((t) => restarts.isExpected("a", t)), [0, 4]);
});

test("no restart is expected if it is long overdue, or if the root has given up", () => {
  assert.equal(indexEvents(["a"], [RESTART]).restarts.isExpected("a", 60_000), false);
  const gaveUp = { kind: "supervisor.gave_up", data: { id: "b" } };
  assert.equal(indexEvents(["a", "b"], [RESTART, gaveUp]).restarts.isExpected("a", 1), false);
});
