// Tests how peers crash, stop and restart, with a scripted supervisor in virtual time.
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { TroupeError } from "../../../../src/actors/mod.ts";
import {
  ChildNotFoundError,
  ChildRestartingError,
  ChildRunningError,
} from "../../../../src/actors/supervision/mod.ts";
import { ownControls, PeerLifecycle } from "../../../../src/p2p/cluster/peers/peer_lifecycle.ts";
import { virtualClock } from "../../sharing/virtual_clock.ts";

/** The time that a thread takes to start or to exit. */
const STEP_MS = 10;
const NESTED = { supervisor: {} };

class StartError extends TroupeError {
  readonly code = "start_failed";
}

/** Starts the peers `a` and `b`. `log` lists what the lifecycle does to the rest of the cluster. */
function startPeers(options: object = {}) {
  const clock = virtualClock();
  const log: string[] = [];
  const announced: unknown[][] = [];
  const awaited: string[] = [];
  const faults: string[] = [];
  const expectedNames = new Set<string>();
  const timers = new Set<Disposable>();
  const listeners = new Set<{ kind: string; listener(event: object): void }>();
  const ending = new AbortController();
  const emit = (kind: string, peer: string) => {
    for (const each of [...listeners]) if (each.kind === kind) each.listener({ data: { peer } });
  };
  const up = (id: string, ms = STEP_MS) =>
    clock.setTimeout(() => {
      lifecycle.peerStarted(id, `thread-${id}` as never);
      emit("peer.up", id);
    }, ms);
  const down = (id: string, ms = STEP_MS) =>
    clock.setTimeout(() => {
      for (const peer of lifecycle.threadExited(`thread-${id}` as never)) emit("peer.down", peer);
    }, ms);
  const supervisor = {
    terminateChild: (id: string): unknown => (log.push(`terminate ${id}`), down(id)),
    restartChild: (id: string): unknown => (log.push(`restart ${id}`), up(id)),
    startChild: ({ id }: { id: string }): unknown => (log.push(`start ${id}`), up(id)),
    whichChildren: (): Promise<unknown> => Promise.resolve([{ id: "b", ref: {} }]),
  };
  const backend = {
    wait: (what: string, promise: Promise<unknown>) => (awaited.push(what), promise),
    after(ms: number, fn: () => void) {
      const timer = clock.setTimeout(() => (timers.delete(timer), fn()), ms);
      timers.add(timer);
      return { [Symbol.dispose]: () => (timers.delete(timer), timer[Symbol.dispose]()) };
    },
    crashPeer({ id, tell }, how: string): unknown {
      tell(how, "flag");
      return how === "hang" ? () => log.push(`release ${id}`) : void down(id);
    },
  };
  const cluster = {
    options,
    peers: ["a", "b"],
    backend,
    ending,
    specs: { childSpec: (id: string) => ({ id }) },
    tree: { ask: (_name, request) => Promise.resolve(supervisor).then(request) },
    supervisor: {
      with: ({ timeout }) => (assert.equal(timeout, Infinity), { ask: supervisor }),
    },
    peer: (id: string) => ({
      tell: { fault: (how, flag) => (assert.equal(flag, "flag"), log.push(`${how} ${id}`)) },
    }),
    events: {
      on(kind: string, listener: () => void) {
        const entry = { kind, listener };
        listeners.add(entry);
        return { [Symbol.dispose]: () => listeners.delete(entry) };
      },
    },
    announce: (...args: unknown[]) => announced.push(args),
    faults: {
      active: () => faults,
      announce: (...args: unknown[]) => announced.push(args),
      peerExited: (id: string) => log.push(`unpause ${id}`),
    },
    system: {
      terminate: (node: string) => log.push(`kill ${node}`),
      registry: {
        expect(name: string) {
          expectedNames.add(name);
          return Promise.resolve({ [Symbol.dispose]: () => expectedNames.delete(name) });
        },
      },
    },
  };
  const lifecycle = new PeerLifecycle(cluster as never);
  for (const id of cluster.peers) lifecycle.peerStarted(id, `thread-${id}` as never);
  return {
    ...{ lifecycle, supervisor, backend, ending, clock, up, down },
    ...{ log, announced, awaited, faults, expectedNames, timers },
    controls: (by?: string) => ownControls({ ...cluster, lifecycle } as never, by),
    run: clock.run,
    pass: (ms: number) => clock.run(new Promise<void>((resolve) => clock.setTimeout(resolve, ms))),
  };
}

/** Makes the next `count` restarts fail with `error`. */
function failRestarts({ supervisor, log }: ReturnType<typeof startPeers>, error, count = 1): void {
  const { restartChild } = supervisor;
  supervisor.restartChild = (id) => {
    if (count-- <= 0) return restartChild(id);
    log.push(`fail ${id}`);
    throw error;
  };
}

describe("a crash", () => {
  it("resolves when the peer is down, and leaves its restart to the supervisor", async () => {
    const { lifecycle, run, log, down, timers, awaited } = startPeers();
    down("b", 1);
    await run(lifecycle.crash("a", "exit", false));
    assert.deepEqual([lifecycle.isUp("a"), lifecycle.staysDown("a")], [false, false]);
    assert.deepEqual([log, awaited, timers.size], [["unpause a", "exit a"], ["a to stop"], 0]);
  });

  it("keeps a held peer down until it starts again", async () => {
    const { lifecycle, run, log } = startPeers();
    await run(lifecycle.crash("a", "exit", true));
    assert.deepEqual(log, ["unpause a", "exit a", "terminate a"]);
    assert.deepEqual([lifecycle.isHeld("a"), lifecycle.staysDown("a")], [true, true]);
    await run(lifecycle.restart("a"));
    await run(lifecycle.crash("a", "exit", false));
    assert.deepEqual([lifecycle.isHeld("a"), lifecycle.staysDown("a")], [false, false]);
  });

  it("does not ask the supervisor to hold a peer if restarts are off", async () => {
    const { lifecycle, run, log } = startPeers({ restart: false });
    await run(lifecycle.crash("a", "terminate", true));
    assert.deepEqual([log, lifecycle.isHeld("a")], [["terminate a"], true]);
  });

  it("holds only the stopped peers for a new supervisor if restarts are off", async () => {
    const { lifecycle, run } = startPeers({ restart: false });
    await run(lifecycle.crash("a", "exit", false));
    lifecycle.holdStoppedPeers();
    assert.deepEqual([lifecycle.isHeld("a"), lifecycle.isHeld("b")], [true, false]);
  });

  it("is rejected for a peer that is down, and after the cluster has closed", async () => {
    const { lifecycle, run } = startPeers();
    await run(lifecycle.stop("a"));
    await assert.rejects(run(lifecycle.crash("a", "exit", true)), {
      message: "a is already down. Restart it first, or choose a peer that is up",
      field: "peer",
    });
    lifecycle.close();
    await assert.rejects(run(lifecycle.crash("b", "exit", false)), /The cluster was closed/);
  });

  it("fails if the peer never exits, unless the cluster stops meanwhile", async () => {
    const { lifecycle, run, backend, ending, clock, timers } = startPeers();
    backend.crashPeer = () => {};
    await assert.rejects(
      run(lifecycle.crash("a", "exit", false)),
      /Timed out after 30000 ms waiting for the "peer.down" event of a/,
    );
    clock.setTimeout(() => ending.abort(), 1);
    await run(lifecycle.crash("a", "exit", false));
    assert.equal(timers.size, 0);
  });

  it("is reported with the exit of the peer's own actor until the thread has exited", () => {
    const { lifecycle } = startPeers();
    const exit = { node: "thread-b", name: "p2p.peer.b" };
    lifecycle.actorExited(exit as never);
    lifecycle.actorExited({ node: "thread-b", name: "another actor" } as never);
    assert.equal(lifecycle.getUnreportedExit("b"), exit);
    assert.deepEqual(lifecycle.threadExited("thread-b" as never), ["b"]);
    assert.equal(lifecycle.getUnreportedExit("b"), undefined);
    assert.equal(lifecycle.isUp("a"), true);
  });
});

describe("a hanging peer", () => {
  it("is killed two seconds after it began to hang, and can hang again", async () => {
    const { lifecycle, run, pass, log } = startPeers();
    await run(lifecycle.crash("a", "hang", false));
    await pass(1_000);
    await run(lifecycle.crash("a", "hang", false));
    await pass(999);
    assert.deepEqual(log.splice(0), ["hang a"]);
    await pass(1);
    await run(lifecycle.crash("a", "hang", false));
    assert.deepEqual(log, ["release a", "kill thread-a", "hang a"]);
  });

  it("is released before it is stopped", async () => {
    const { lifecycle, run, log, timers } = startPeers();
    await run(lifecycle.crash("a", "hang", false));
    await run(lifecycle.stop("a"));
    assert.deepEqual([log, timers.size], [["hang a", "release a", "unpause a", "terminate a"], 0]);
  });

  it("is released when it crashes in another way, or when the cluster closes", async () => {
    const { lifecycle, run, log, timers } = startPeers();
    for (const id of ["a", "b"]) await run(lifecycle.crash(id, "hang", false));
    await run(lifecycle.crash("a", "terminate", false));
    lifecycle.close();
    assert.deepEqual([log.slice(2), timers.size], [["terminate a", "release a", "release b"], 0]);
  });
});

describe("a stop", () => {
  it("resolves when the peer has exited, and holds it", async () => {
    const { lifecycle, run, awaited } = startPeers();
    await run(lifecycle.stop("a"));
    assert.deepEqual([lifecycle.staysDown("a"), awaited], [true, ["a to stop"]]);
    await run(lifecycle.stop("a"));
  });

  it("does not hold a peer that the supervisor could not stop", async () => {
    const { lifecycle, run, supervisor } = startPeers();
    supervisor.terminateChild = () => Promise.reject(new Error("timed out"));
    await assert.rejects(run(lifecycle.stop("a")), /timed out/);
    assert.equal(lifecycle.isHeld("a"), false);
  });

  it("accepts that the supervisor has removed the peer only if restarts are off", async () => {
    const stop = (restart: boolean, error: Error) => {
      const { lifecycle, run, supervisor, down } = startPeers({ restart });
      supervisor.terminateChild = (id) => (down(id), Promise.reject(error));
      return run(lifecycle.stop("a"));
    };
    await stop(false, new ChildNotFoundError("a"));
    await assert.rejects(stop(true, new ChildNotFoundError("a")), ChildNotFoundError);
    await assert.rejects(stop(false, new Error("shut down")), /shut down/);
  });
});

describe("a restart", () => {
  it("stops and starts the peer, while calls to its name wait", async () => {
    const { lifecycle, run, pass, log, expectedNames, awaited } = startPeers();
    const restarted = lifecycle.restart("a");
    await pass(STEP_MS + 1);
    assert.deepEqual([lifecycle.isUp("a"), [...expectedNames]], [false, ["p2p.peer.a"]]);
    await run(restarted);
    assert.deepEqual([lifecycle.isUp("a"), expectedNames.size], [true, 0]);
    assert.deepEqual(log, ["unpause a", "terminate a", "restart a"]);
    assert.deepEqual(awaited, ["a to stop", "a to start"]);
  });

  it("cancels the supervisor's pending restart of a crashed peer", async () => {
    const { lifecycle, run, log, supervisor } = startPeers();
    await run(lifecycle.crash("a", "exit", false));
    supervisor.terminateChild = () => log.push("cancel");
    await run(lifecycle.restart("a"));
    assert.deepEqual(log.slice(-2), ["cancel", "restart a"]);
  });

  it("adds the peer to the supervisor again if restarts are off", async () => {
    const { lifecycle, run, log } = startPeers({ restart: false });
    await run(lifecycle.restart("a"));
    assert.deepEqual(log.splice(0), ["unpause a", "terminate a", "start a"]);
    await run(lifecycle.crash("a", "exit", false));
    await run(lifecycle.restart("a"));
    assert.deepEqual(log, ["unpause a", "exit a", "start a"]);
  });

  it("takes its turn among the operations on the same peer, also after a failure", async () => {
    const peers = startPeers();
    const { lifecycle, run, log } = peers;
    failRestarts(peers, new Error("boom"));
    const failed = assert.rejects(lifecycle.restart("a"), /boom/);
    void lifecycle.restart("a");
    await run(failed);
    await run(lifecycle.stop("a"));
    assert.deepEqual(log.filter((line) => !line.startsWith("unpause")), [
      ...["terminate a", "fail a"],
      ...["terminate a", "restart a"],
      "terminate a",
    ]);
    assert.equal(lifecycle.staysDown("a"), true);
  });

  it("is repeated until it succeeds if it fails during a fault", async () => {
    const peers = startPeers();
    const { lifecycle, run, pass, faults, timers } = peers;
    faults.push("full disk");
    failRestarts(peers, new StartError("no space"), 2);
    await assert.rejects(run(lifecycle.restart("a")), /no space/);
    await pass(999);
    assert.equal(lifecycle.isUp("a"), false);
    await pass(100);
    assert.deepEqual([lifecycle.isUp("a"), timers.size], [true, 0]);
  });

  for (
    const [title, options, error, faultAt, isRepeated] of [
      ["a failed start without a fault", {}, new StartError("boom"), [], false],
      ["a failed start as the fault ends", {}, new StartError("boom"), ["begin"], true],
      ["a failed start as the fault begins", {}, new StartError("boom"), ["end"], true],
      ["another error", {}, new ChildRunningError("a"), ["begin", "end"], false],
      ["another error of a nested supervisor", NESTED, new Error("boom"), ["end"], true],
    ] as const
  ) {
    it(`is ${isRepeated ? "" : "not "}repeated after ${title}`, async () => {
      const peers = startPeers(options);
      const { lifecycle, run, pass, faults } = peers;
      failRestarts(peers, error);
      faults.push(...faultAt.filter((at) => at === "begin"));
      const restarted = lifecycle.restart("a");
      faults.splice(0, 1, ...faultAt.filter((at) => at === "end"));
      await assert.rejects(run(restarted), error);
      await pass(1_000);
      assert.equal(lifecycle.isUp("a"), isRepeated);
    });
  }

  it("is not repeated after a stop, another restart or the end of the cluster", async () => {
    for (const method of ["stop", "restart", "close"] as const) {
      const peers = startPeers();
      const { lifecycle, run, faults, timers } = peers;
      faults.push("full disk");
      failRestarts(peers, new StartError("no space"));
      await assert.rejects(run(lifecycle.restart("a")));
      await run(Promise.resolve(lifecycle[method]("a")));
      assert.equal(timers.size, 0, method);
    }
  });

  it("is not repeated if the cluster closes before it fails", async () => {
    const peers = startPeers();
    peers.faults.push("full disk");
    failRestarts(peers, new StartError("no space"));
    const restarted = peers.lifecycle.restart("a");
    peers.lifecycle.close();
    await assert.rejects(peers.run(restarted));
    assert.equal(peers.timers.size, 0);
  });

  it("is not repeated if a stop was waiting for its turn when the attempt became due", async () => {
    const peers = startPeers();
    const { lifecycle, run, pass, faults, clock } = peers;
    faults.push("full disk");
    failRestarts(peers, new StartError("no space"));
    await assert.rejects(run(lifecycle.restart("a")));
    void lifecycle.whileDown("a", () => new Promise<void>((end) => clock.setTimeout(end, 600)));
    await run(lifecycle.stop("a"));
    await pass(1_000);
    assert.equal(lifecycle.staysDown("a"), true);
  });
});

describe("work on a peer that must be down", () => {
  it("runs between a crash and a restart, even if it fails", async () => {
    const { lifecycle, run, log, expectedNames } = startPeers();
    const work = () => {
      assert.deepEqual([lifecycle.isUp("a"), [...expectedNames]], [false, ["p2p.peer.a"]]);
      assert.deepEqual(log, ["terminate a", "terminate a"]);
      return Promise.reject(new Error("boom"));
    };
    await assert.rejects(run(lifecycle.whileDown("a", work)), /boom/);
    assert.equal(lifecycle.isUp("a"), true);
  });

  it("leaves a stopped peer down", async () => {
    for (const options of [{}, NESTED]) {
      const { lifecycle, run, expectedNames } = startPeers(options);
      await run(lifecycle.stop("a"));
      await run(lifecycle.whileDown("a", () => Promise.resolve(assert.ok(!expectedNames.size))));
      assert.equal(lifecycle.staysDown("a"), true);
    }
  });
});

describe("peers with their own supervisor", () => {
  it("crash together if the supervisor stops the siblings", async () => {
    const { lifecycle, run, supervisor, down, awaited } = startPeers(NESTED);
    supervisor.whichChildren = () => Promise.resolve([{ id: "b", ref: "restarting" }]);
    down("b", 500);
    await run(lifecycle.crash("a", "exit", false));
    assert.deepEqual([lifecycle.isUp("b"), awaited.at(-1)], [false, "the siblings to stop"]);
  });

  it("crash together if the supervisor gives up", async () => {
    const { lifecycle, run, supervisor, down } = startPeers(NESTED);
    supervisor.whichChildren = () => Promise.reject(new Error("noproc"));
    down("b", 500);
    await run(lifecycle.crash("a", "exit", false));
    assert.equal(lifecycle.isUp("b"), false);
  });

  it("are held without cancelling the backoff, and without waiting for a running sibling", async () => {
    const { lifecycle, run, log, clock, timers } = startPeers(NESTED);
    await run(lifecycle.crash("a", "exit", true));
    assert.deepEqual([log, lifecycle.staysDown("a")], [["unpause a", "exit a"], true]);
    assert.deepEqual([clock.now(), timers.size], [STEP_MS, 0]);
  });

  it("are held from the beginning of a stop until a restart", async () => {
    const { lifecycle, run } = startPeers(NESTED);
    const stopped = lifecycle.stop("a");
    lifecycle.peerStarted("a", "thread-a" as never);
    assert.equal(lifecycle.isHeld("a"), true);
    await run(stopped);
    await run(lifecycle.restart("a"));
    assert.equal(lifecycle.isHeld("a"), false);
  });

  it("can be restarted while the supervisor is already starting them", async () => {
    for (const error of [new ChildRunningError("a"), new ChildRestartingError("a")]) {
      const { lifecycle, run, supervisor, up } = startPeers(NESTED);
      supervisor.restartChild = (id) => (up(id), Promise.reject(error));
      await run(lifecycle.restart("a"));
      assert.equal(lifecycle.isUp("a"), true);
    }
  });
});

describe("the controls of a machine", () => {
  it("announce each action, and the other machine that requested it", async () => {
    const { controls, run, announced, lifecycle } = startPeers();
    for (const by of [undefined, "laptop"]) {
      await run(controls(by).crash("a", "exit", true));
      await run(controls(by).restart("a"));
      await run(controls(by).stop("b"));
    }
    assert.deepEqual([lifecycle.isUp("a"), lifecycle.isUp("b")], [true, false]);
    assert.deepEqual(announced, [
      ["crash", ["a"], { how: "exit" }],
      ["restart", ["a"], {}],
      ["crash", ["a"], { how: "exit", by: "laptop" }],
      ["restart", ["a"], { by: "laptop" }],
      ["peer.stopped", { peer: "b", by: "laptop" }],
    ]);
  });

  it("do not announce a crash that they reject", async () => {
    const { controls, announced } = startPeers();
    await assert.rejects(controls().crash("c", "exit", false), /c is already down/);
    await assert.rejects(
      controls().crash("a", "sigh" as never, false),
      /how is "sigh", expected terminate, throw, hang, exit or memory/,
    );
    assert.deepEqual(announced, []);
  });
});
