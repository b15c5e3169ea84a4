import assert from "node:assert/strict";
import { describe, it } from "node:test";
import type { ActorRef, ExitReason, Placement } from "../../../../src/actor.ts";
import { actor, createPool, fromModule, moduleUrl, NoProcError } from "../../../../src/actor.ts";
import { caseHost, eventually } from "./host.ts";
import type server from "./fixtures/server.ts";
import { type ServerProtocol, SoldOut } from "./fixtures/server.ts";
import { SINGLE } from "./stage.ts";
import { eventsOf, NORMAL, oneSystem, rejection, SHUTDOWN } from "./support.ts";

const serverModule = fromModule<typeof server>(moduleUrl("./fixtures/server.ts", import.meta.url));

type Server = ActorRef<ServerProtocol>;

const PLACES = [
  ["local", "local"],
  ["in a pool", { pool: SINGLE }],
  ["in a thread of its own", "thread"],
  ["in a thread of createPool()", "createPool"],
] as const;

describe("calls", () => {
  const system = oneSystem();
  const staysDead = { skip: caseHost().skip("calls to a dead actor") };

  /**
   * A server that waits for ever unless it answers or ends: no test below is saved by the default
   * timeout.
   */
  async function serve(placement: Placement | "createPool"): Promise<Server> {
    const ref = placement === "createPool"
      ? await servePoolThread()
      : await system().spawn(serverModule, undefined, { placement });
    return ref.with({ timeout: Infinity });
  }

  /** Returns the actor of a pool's only thread. The pool stops when that actor has exited. */
  async function servePoolThread(): Promise<Server> {
    const pool = await createPool(system(), serverModule, undefined, { size: 1 });
    const ref = (await pool.ask.self()).as<ServerProtocol>();
    void system().down(ref).then(() => pool.stop()).catch(() => {});
    return ref;
  }

  const endings: readonly [string, ExitReason["kind"], (ref: Server) => unknown][] = [
    ["is killed", "killed", (ref) => system().kill(ref)],
    ["ends normally", "normal", (ref) => ref.tell.end(NORMAL)],
    ["ends with shutdown", "shutdown", (ref) => ref.tell.end(SHUTDOWN)],
    ["is stopped", "shutdown", (ref) => system().stop(ref)],
    ["crashes", "error", (ref) => ref.tell.end({ kind: "error", error: new Error("x") })],
  ];

  for (const [where, placement] of PLACES) {
    if (placement === "createPool" && caseHost().skip("createPool()")) continue;
    it(`98 calling_self: an actor that asks itself fails immediately (${where})`, async () => {
      const ref = await serve(placement);
      assert.equal((await rejection(ref.ask.askSelf())).code, "calling_self");
      await system().kill(ref);
    });

    it(
      `99 call, call_remote: an ask to a dead actor rejects with noproc (${where})`,
      staysDead,
      async () => {
        const ref = await serve(placement);
        await system().kill(ref);
        const error = await rejection(ref.ask.echo("anyone?"));
        assert.ok(error instanceof NoProcError);
        assert.equal(error.delivered, "no");
        ref.tell.echo("a cast to the dead is ok");
      },
    );

    for (const [how, kind, end] of endings) {
      it(`99 call: a pending ask reports the exit reason if the server ${how} (${where})`, async () => {
        const ref = await serve(placement);
        const asked = rejection(ref.ask.wait());
        await ref.ask.echo("it has begun");
        end(ref);
        const error = await asked;
        assert.ok(error instanceof NoProcError);
        assert.notEqual(error.delivered, "no");
        assert.equal(error.reason.kind, kind);
      });
    }

    it(`a crash reaches its caller, and queued calls are marked as undelivered (${where})`, async () => {
      const ref = await serve(placement);
      const busy = ref.ask.slow(50);
      const [crash, queued] = await Promise.all([
        rejection(ref.ask.fail()),
        ref.ask.count().catch((error) => error),
      ]);
      await busy;
      assert.ok(crash instanceof TypeError);
      assert.equal(crash.code, "E_PRICE");
      assert.ok(crash.cause instanceof RangeError);
      if (staysDead.skip) return assert.equal(queued, 0, "a new actor handles the queued call");
      assert.ok(queued instanceof NoProcError);
      assert.equal(queued.delivered, "no");
    });

    it(`a refusal keeps its registered class (${where})`, async () => {
      const ref = await serve(placement);
      await assert.rejects(ref.ask.decline(), SoldOut);
      await system().kill(ref);
    });

    it(`a method receives the caller's meta and deadline (${where})`, async () => {
      const ref = await serve(placement);
      const { meta, left } = await ref.with({ meta: { id: "7" }, timeout: 60_000 }).ask.request();
      assert.deepEqual(meta, { id: "7" });
      assert.ok(left > 0 && left <= 60_001, `${left} ms were left`);
      assert.deepEqual(await ref.ask.request(), { meta: {}, left: Infinity });
      await system().kill(ref);
    });

    it(
      `100 V3: killing a blocked server rejects its five queued asks immediately (${where})`,
      staysDead,
      async () => {
        const ref = await serve(placement);
        const blocking = rejection(ref.ask.block());
        const queued = [1, 2, 3, 4, 5].map((n) => rejection(ref.ask.echo(`${n}`)));
        await eventually("all to be there", async () => {
          const { nodes } = await system().inspect();
          const actors = nodes.flatMap(({ actors }) => actors);
          return actors.some(({ id, mailbox }) => id === ref.id && mailbox.size === 5);
        });
        const reason = await system().kill(ref);
        assert.deepEqual(reason, { kind: "killed" });
        for (const error of await Promise.all([blocking, ...queued])) {
          assert.ok(error instanceof NoProcError);
          assert.equal(error.code, "noproc");
        }
      },
    );

    it(`101 T12: a late reply emits one ask.late_reply event and does not enter the mailbox (${where})`, async (t) => {
      const late = eventsOf(t, system(), "ask.late_reply");
      const ref = await serve(placement);
      const caller = await system().spawn(
        actor(() => ({
          call: async (to: Server): Promise<string> =>
            (await rejection(to.with({ timeout: 300 }).ask.slow(700))).code ?? "no code",
          idle: () => "idle",
        })),
        undefined,
      );
      assert.equal(await caller.ask.call(ref as never), "timeout");
      await eventually("the late reply", () => late.length === 1);
      assert.equal(late[0]?.data["method"], "slow");
      assert.equal(await ref.ask.count(), 1, "the server was not told, and keeps its state");
      assert.equal(await caller.ask.idle(), "idle");
      const { nodes } = await system().inspect();
      const seen = nodes.flatMap(({ actors }) => actors).find(({ id }) => id === caller.id);
      assert.deepEqual([seen?.handled, seen?.mailbox.size], [2, 0]);
      assert.equal(late.length, 1);
      await Promise.all([system().kill(ref), system().kill(caller)]);
    });

    it(`111 an abort cancels an unsent, queued or running ask, and has no effect afterwards (${where})`, async () => {
      const ref = await serve(placement);
      const before = await rejection(ref.with({ signal: AbortSignal.abort() }).ask.slow(0));
      assert.deepEqual([before.code, "delivered" in before && before.delivered], ["aborted", "no"]);

      const running = new AbortController();
      const begun = rejection(ref.with({ signal: running.signal }).ask.untilGivenUp());
      await ref.ask.echo("it has begun");
      running.abort();
      assert.equal((await begun).code, "aborted");
      assert.equal(await ref.ask.givenUp(), "given up");

      const queued = new AbortController();
      const busy = ref.ask.slow(50);
      const waiting = rejection(ref.with({ signal: queued.signal }).ask.slow(0));
      queued.abort();
      assert.equal((await waiting).code, "aborted");
      await busy;
      assert.equal(await ref.ask.count(), 1, "the one that was queued never ran");

      const after = new AbortController();
      assert.equal(await ref.with({ signal: after.signal }).ask.echo("done"), "done");
      after.abort();
      assert.equal(await ref.ask.echo("still here"), "still here");
      await system().kill(ref);
    });

    it(
      `112 a transfer to a dead actor rejects with noproc and keeps the buffer (${where})`,
      staysDead,
      async () => {
        const ref = await serve(placement);
        const bytes = new ArrayBuffer(64);
        await system().stop(ref);
        const error = await rejection(ref.with({ transfer: [bytes] }).ask.size(bytes));
        assert.equal(error.code, "noproc");
        assert.equal(bytes.byteLength, 64);
      },
    );

    it(`113 a cycle of two or three asks rejects with deadlock (${where})`, {
      skip: caseHost().skip("refs in messages"),
    }, async () => {
      const three = (): Promise<[Server, Server, Server]> =>
        Promise.all([serve(placement), serve("local"), serve(placement)]);
      let [a, b, c] = await three();
      assert.equal(await a.ask.askAround([b, c]), "all asked");
      assert.equal((await rejection(a.ask.askAround([b, a]))).code, "deadlock");
      await system().kill(c);
      // Nobody caught the error, so it ended those that waited for each other.
      [a, b, c] = await three();
      assert.equal((await rejection(a.ask.askAround([b, c, a]))).code, "deadlock");
    });
  }

  it("103 call_with_huge_message_queue: asks stay fast with 100,000 messages in the caller's mailbox", async () => {
    const ref = await serve({ pool: SINGLE });
    const caller = await system().spawn(
      actor((ctx) => ({
        noise() {},
        async calls(to: Server, count: number, goalMs: number): Promise<number> {
          let fastestMs = Infinity;
          for (let i = 0; i < count && fastestMs >= goalMs; i++) {
            const began = ctx.clock.now();
            await to.ask.echo("x");
            fastestMs = Math.min(fastestMs, ctx.clock.now() - began);
          }
          return fastestMs;
        },
      })),
      undefined,
    );
    const calls = (count = 200, goalMs = 0): Promise<number> =>
      caller.with({ timeout: 60_000 }).ask.calls(ref as never, count, goalMs);
    await calls();
    const alone = await calls();
    const limitMs = 20 * Math.max(alone, 0.1);
    // A router of keys keeps the thread busy for hundreds of asks while it forwards the tells.
    const asked = calls(5_000, limitMs);
    for (let i = 0; i < 100_000; i++) caller.tell.noise();
    const crowded = await asked;
    // A search of the queue would slow down every ask, while a busy machine delays only some.
    assert.ok(crowded < limitMs, `alone ${alone} ms, crowded ${crowded} ms`);
    // A key's remaining tells would outlive the kill, and make the shutdown reject.
    await calls(1);
    await Promise.all([system().kill(ref), system().kill(caller)]);
  });
});
