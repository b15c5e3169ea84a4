// The platform's ways for threads to communicate: locks, channels and shared memory.
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import timers from "node:timers/promises";
import workerThreads from "node:worker_threads";
import { RUNTIME } from "../../../src/actors/runtime/mod.ts";
import { simulate } from "../../../src/testing.ts";
import { inActor, inThread } from "./in_actor.ts";

// deno-lint-ignore no-explicit-any -- the types of Node.js and Deno differ
const { navigator: { locks }, Atomics }: any = globalThis;
const forever = (): Promise<never> => new Promise(() => {});

describe("navigator.locks in a simulation", { skip: !locks && "the runtime lacks it" }, () => {
  const holdForever = () =>
    new Promise<void>((resolve) => locks.request("file", () => (resolve(), forever())));
  const isFree = () => locks.request("file", { ifAvailable: true }, (lock) => lock !== null);

  it("releases the lock of a crashed thread, and shares none between worlds", async () => {
    await using world = await simulate({ seed: 1 });
    await inThread(world, holdForever, "holder");
    assert.deepEqual([await inThread(world, isFree), await inActor(isFree)], [false, true]);
    const waiting = inThread(world, () => locks.request("file", () => performance.now()));
    await world.advance(5_000);
    world.world.crash("holder");
    assert.ok(await waiting > 5_000);
  });

  it("grants shared and exclusive locks in the order of their requests", async () => {
    const seconds = await inActor(() => {
      const hold = () => timers.setTimeout(1_000, Math.round(performance.now() / 1_000));
      const modes = ["shared", "shared", "exclusive", "shared"];
      return Promise.all(modes.map((mode) => locks.request("file", { mode }, hold)));
    });
    assert.deepEqual(seconds, [0, 0, 1, 2]);
  });

  it("supports signals, stealing and queries, and rejects invalid options", () =>
    inActor(async () => {
      const first = locks.request("file", forever).catch((error) => error.name);
      const second = locks.request("file", { signal: AbortSignal.timeout(9_000) }, assert.fail);
      const { held, pending } = await locks.query();
      assert.deepEqual([held.length, pending[0].name], [1, "file"]);
      await assert.rejects(second, { name: "TimeoutError" });
      assert.equal(await locks.request("file", { steal: true }, ({ mode }) => mode), "exclusive");
      assert.deepEqual([await first, await isFree()], ["AbortError", true]);
      await assert.rejects(locks.request("-", () => {}), { name: "NotSupportedError" });
    }));
});

describe("BroadcastChannel in a simulation", () => {
  it("reaches the running threads of its own world, on their clocks", async () => {
    const heard: string[] = [];
    const listen = (name: string) => () => {
      const channel = new BroadcastChannel("news");
      channel.onmessage = ({ data }) =>
        heard.push(`${name} ${data} ${new Date().getUTCFullYear()}`);
    };
    await using other = await simulate({ seed: 1 });
    await inThread(other, listen("stranger"));
    await using world = await simulate({ seed: 1 });
    for (const name of ["crashed", "running"]) await inThread(world, listen(name), name);
    world.world.crash("crashed");
    await inThread(world, () => {
      const channel = new workerThreads.BroadcastChannel("news");
      channel.onmessage = () => heard.push("sender");
      channel.postMessage("hello");
      channel.close();
      assert.throws(() => channel.postMessage("closed"), { name: "InvalidStateError" });
    });
    await Promise.all([world.advance(10), other.advance(10)]);
    assert.deepEqual(heard, ["running hello 2024"]);
  });

  it("can be kept for later worlds by a module that they share", async () => {
    let kept: BroadcastChannel | undefined;
    for (const message of ["first", "second"]) {
      const heard = await inActor(async (ctx) => {
        const heard: unknown[] = [];
        new BroadcastChannel("kept").onmessage = ({ data }) => heard.push(data);
        (kept ??= new BroadcastChannel("kept")).postMessage(message);
        await ctx.sleep(10);
        return heard;
      });
      assert.deepEqual(heard, [message]);
    }
  });

  it("does not call the close() of a subclass while it opens", () =>
    inActor(() => {
      let closes = 0;
      class Bus extends BroadcastChannel {
        override close(): void {
          closes++;
          super.close();
        }
      }
      new Bus("bus").close();
      assert.equal(closes, 1);
    }));

  const skip = RUNTIME === "deno" && "the runtime's function accepts no channel";
  it(
    "passes a message to receiveMessageOnPort() instead of its listener",
    { skip },
    () =>
      inActor(async (ctx) => {
        const [sender, receiver] = [new BroadcastChannel("jobs"), new BroadcastChannel("jobs")];
        const receive = () => workerThreads.receiveMessageOnPort(receiver as never);
        const heard: unknown[] = [];
        receiver.onmessage = ({ data }) => heard.push(data);
        sender.postMessage(1);
        sender.postMessage(2);
        assert.deepEqual(receive(), { message: 1 });
        await ctx.sleep(10);
        assert.deepEqual([heard, receive()], [[2], undefined]);
      }),
  );

  it("exchanges messages with a channel of the test", async () => {
    await using world = await simulate({ seed: 1 });
    await inThread(world, () => {
      const channel = new BroadcastChannel("echo");
      channel.onmessage = ({ data }) => channel.postMessage(data + 1);
    });
    const own = new BroadcastChannel("echo");
    const reply = new Promise((resolve) => own.onmessage = ({ data }) => resolve(data));
    own.postMessage(1);
    await world.advance(10);
    assert.equal(await reply.finally(() => own.close()), 2);
  });
});

describe("Atomics.waitAsync() in a simulation", () => {
  it("times out in virtual time, unless a thread or the test notifies it", async () => {
    const cells = new Int32Array(new SharedArrayBuffer(8));
    await using world = await simulate({ seed: 1 });
    const wait = (index: number, ms?: number) =>
      inThread(world, async () => {
        const outcome = await Atomics.waitAsync(cells, index, 0, ms).value;
        return `${outcome} ${Math.round(performance.now() / 1_000)}`;
      });
    const outcomes = Promise.all([wait(0, 5_000), wait(0, 60_000), wait(1)]);
    await world.advance(10_000);
    assert.equal(await inThread(world, () => Atomics.notify(cells, 0)), 1);
    await world.advance(10_000);
    assert.equal(Atomics.notify(cells.subarray(1), 0), 1);
    assert.deepEqual(await outcomes, ["timed-out 5", "ok 10", "ok 20"]);
  });
});
