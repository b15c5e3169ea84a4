import assert from "node:assert/strict";
import { describe, it } from "node:test";
import {
  checkBackoff,
  restartDelay,
  restartsWithinPeriod,
} from "../../../../src/actors/supervision/backoff.ts";
import { CRASH, spec, World } from "./world.ts";

const BOOM = new Error("boom");
const backoff = { min: 100, max: 1_000 };
const patient = { intensity: 100, periodMs: 5_000 };

function pauses(world: World): number[] {
  return world.take().filter((line) => line.startsWith("pause")).map((line) =>
    Number(line.split(" ")[2])
  );
}

describe("supervision core: backoff (Pekko)", () => {
  it("108 the delay is min·2ⁿ, capped at max, plus up to randomFactor of jitter", () => {
    const ladder = checkBackoff({ min: 100, max: 5_000, randomFactor: 0.2 }, "backoff");
    const low = [0, 1, 2, 5, 6, 2_000].map((n) => restartDelay(ladder, n, 0));
    assert.deepEqual(low, [100, 200, 400, 3_200, 5_000, 5_000]);
    assert.equal(restartDelay(ladder, 0, 1), 120);
    assert.equal(restartDelay(ladder, 6, 1), 6_000, "jitter comes after the cap");
  });

  it("108 resetAfter defaults to the mean of min and max, randomFactor to 0.2, and maxRestarts to Infinity", () => {
    assert.deepEqual(checkBackoff(backoff, "backoff"), {
      ...backoff,
      randomFactor: 0.2,
      resetAfter: 550,
      maxRestarts: Infinity,
    });
  });

  it("108 counts the restarts that the backoff allows within a period", () => {
    assert.equal(restartsWithinPeriod(checkBackoff(backoff, "b"), 0), 1);
    assert.equal(restartsWithinPeriod(checkBackoff(backoff, "b"), 100), 2);
    assert.equal(restartsWithinPeriod(checkBackoff(backoff, "b"), 299), 2);
    assert.equal(restartsWithinPeriod(checkBackoff({ ...backoff, maxRestarts: 2 }, "b"), 1e9), 2);
    // A supervisor looks at it when it starts, and must not count them one by one.
    assert.equal(restartsWithinPeriod(checkBackoff({ min: 1, max: 1 }, "b"), 1e12), 1e12 + 1);
  });

  it("108 restarts with exponential backoff, also after a failed start", () => {
    const world = World.of({ ...patient, backoff }, [spec("a")], {
      a: { start: (n) => n > 1 && n < 6 ? BOOM : "up" },
    }).start();
    world.take();
    world.crash("a");
    assert.deepEqual(pauses(world), [100, 200, 400, 800, 1_000]);
    assert.deepEqual(world.children(), ["a=a.6"]);
    assert.equal(world.scheduler.now, 2_500);
  });

  it("108 uses one random number for the jitter of each delay", () => {
    let draws = 0;
    const world = World.of({ ...patient, backoff: { ...backoff, randomFactor: 0.5 } }, [spec("a")])
      .start();
    world.random = () => (draws++, 0.5);
    world.take();
    world.crash("a");
    assert.deepEqual(pauses(world), [125]);
    assert.equal(draws, 1);
  });

  it("108 resets the delay after the child has run for resetAfter", () => {
    const world = World.of({ ...patient, backoff: { ...backoff, resetAfter: 500 } }, [spec("a")])
      .start();
    const crashAfter = (ms: number): number | undefined => {
      world.run(ms);
      world.take();
      world.die("a");
      world.run(0);
      const [pause] = pauses(world);
      world.run(pause ?? 0);
      return pause;
    };
    assert.equal(crashAfter(0), 100);
    assert.equal(crashAfter(499), 200);
    assert.equal(crashAfter(499), 400);
    assert.equal(crashAfter(500), 100);
  });

  it("108 a child's own backoff overrides the supervisor's backoff", () => {
    const world = World.of({ ...patient, backoff }, [spec("a", { backoff: { min: 7, max: 7 } })])
      .start();
    world.take();
    world.crash("a");
    assert.deepEqual(pauses(world), [7]);
  });

  it("108 gives up after maxRestarts restarts", () => {
    const world = World.of({ ...patient, backoff: { ...backoff, maxRestarts: 2 } }, [
      spec("a"),
      spec("b"),
    ], {
      a: { start: (n) => n > 1 ? BOOM : "up" },
    }).start();
    world.take();
    world.crash("a");
    const log = world.take("down");
    assert.equal(log.filter((line) => line === "start a").length, 2);
    assert.deepEqual(log.slice(-3), ["gave_up a", "stop b", "exit shutdown"]);
  });

  it("108 each attempt counts toward intensity", () => {
    const world = World.of({ intensity: 2, periodMs: 5_000, backoff }, [spec("a")], {
      a: { start: (n) => n > 1 ? BOOM : "up" },
    }).start();
    world.take();
    world.crash("a");
    assert.equal(world.moves().length, 2);
    assert.deepEqual(world.ended, { kind: "shutdown" });
  });

  it("108 reports the child as restarting during the delay", () => {
    const world = World.of({ ...patient, backoff: { min: 1e5, max: 1e5 } }, [spec("a")]).start();
    world.die("a");
    world.run(10);
    assert.deepEqual(world.children(), ["a=restarting"]);
    assert.equal(world.restart("a"), "restarting");
    assert.equal(world.delete("a"), "restarting");
    assert.equal(world.startChild(spec("a")), "already_present");
    assert.equal(world.counts().active, 0);
    world.take();
    assert.equal(world.terminate("a"), "ok");
    assert.deepEqual(world.take(), ["cancel"]);
    assert.deepEqual(world.children(), ["a=stopped"]);
    world.run(1e6);
    assert.deepEqual(world.moves(), [], "the timer is cancelled");
  });

  it("108 stops immediately during the delay", () => {
    const world = World.of({ ...patient, backoff: { min: 1e5, max: 1e5 } }, [spec("a"), spec("b")])
      .start();
    world.die("a");
    world.run(10);
    world.stop(undefined, 0);
    assert.deepEqual(world.ended, { kind: "shutdown" });
  });

  it("108 stops the restart group before the delay and starts it afterwards", () => {
    for (
      const [strategy, before, after] of [
        ["one_for_all", ["stop c", "stop a"], ["start a", "start b", "start c"]],
        ["rest_for_one", ["stop c"], ["start b", "start c"]],
      ] as const
    ) {
      const world = World.of(
        { ...patient, strategy, backoff },
        ["a", "b", "c"].map((id) => spec(id)),
      ).start();
      world.take();
      world.die("b");
      world.run(50);
      assert.deepEqual(world.moves(), before);
      world.run(50);
      assert.deepEqual(world.moves(), after);
    }
  });

  it("108 restarts a sibling that was started manually during the delay", () => {
    const world = World.of({ ...patient, strategy: "one_for_all", backoff }, [spec("a"), spec("b")])
      .start();
    world.die("a");
    world.run(10);
    assert.equal(world.restart("b"), "b.2");
    world.take();
    world.run(200);
    assert.deepEqual(world.moves(), ["stop b", "start a", "start b"]);
  });

  it("108 an earlier child's restart replaces a pending delayed restart (rest_for_one)", () => {
    const world = World.of({ ...patient, strategy: "rest_for_one" }, [
      spec("a"),
      spec("b", { backoff: { min: 1_000, max: 1_000 } }),
    ]).start();
    world.die("b");
    world.run(10);
    world.take();
    world.die("a", CRASH);
    world.run(5_000);
    assert.deepEqual(world.moves(), ["start a", "start b"]);
    assert.deepEqual(world.children(), ["a=a.2", "b=b.2"]);
  });

  it("108 expects a child's name from its start until it will no longer be restarted", () => {
    const named = (id: string, more: object = {}) => spec(id, { name: `the ${id}`, ...more });
    const world = World.of({ ...patient, backoff: { min: 100, max: 100 } }, [
      named("a"),
      spec("nameless"),
      named("b", { restart: "transient" }),
    ]);
    const expected = (): string[] => [...world.expected].sort();
    assert.deepEqual(expected(), []);
    world.start(0);
    world.run(1);
    assert.deepEqual(expected(), ["the a", "the b"]);
    world.die("a");
    world.run(10);
    assert.deepEqual(world.children(), ["a=restarting", "nameless=nameless.1", "b=b.1"]);
    assert.deepEqual(expected(), ["the a", "the b"], "while it waits");
    assert.equal(world.terminate("a"), "ok");
    assert.deepEqual(expected(), ["the b"], "nobody starts it any more");
    world.restart("a");
    world.run(1);
    assert.deepEqual(expected(), ["the a", "the b"]);
    world.die("b", { kind: "normal" });
    world.run(1);
    assert.deepEqual(expected(), ["the a"], "it has finished");
    world.post({ kind: "shutdown", reason: { kind: "shutdown" } });
    world.run(1);
    assert.deepEqual(expected(), []);
  });

  it("108 expects the names of the whole restart group, except for temporary children", () => {
    const specs = ["a", "b"].map((id) => spec(id, { name: `the ${id}` }));
    const group = World.of({ ...patient, strategy: "one_for_all", backoff }, specs).start();
    group.die("a");
    group.run(10);
    assert.deepEqual(group.children(), ["a=restarting", "b=stopped"]);
    assert.deepEqual([...group.expected], ["the a", "the b"]);
    const plain = World.of({ ...patient, strategy: "one_for_all" }, specs).start();
    assert.deepEqual([...plain.expected], ["the a", "the b"]);
    const temporary = World.of(patient, [spec("a", { name: "the a", restart: "temporary" })])
      .start();
    assert.equal(temporary.expected.size, 0);
  });
});
