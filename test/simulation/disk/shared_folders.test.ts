import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { actor, child, supervisor } from "../../../src/actor.ts";
import { simulate } from "../../../src/testing.ts";
import { warningsIn } from "../../support/spelling.ts";
import { costly } from "../../support/costly.ts";

const clerk = actor(({ disk, store }) => {
  let held;
  return {
    /** Syncs neither the contents nor the name. */
    async put(path) {
      await disk.makeDirectory(path.slice(0, path.lastIndexOf("/")));
      await using file = await disk.open(path, "create");
      await file.write(Uint8Array.of(7), 0);
    },
    removeDirectory: (path) => disk.removeDirectory(path),
    get: (path) => disk.readFile(path).then((bytes) => [...bytes], ({ code }) => code),
    list: async (path) => (await disk.list(path)).map(({ name }) => name),
    rename: (from, to) => disk.rename(from, to),
    remove: (path) => disk.remove(path),
    hold: async (path) => void (held = await disk.open(path, "write")),
    writeHeld: (byte) => held.write(Uint8Array.of(byte), 0),
    async readHeld() {
      const bytes = new Uint8Array(1);
      await held.read(bytes, 0);
      return [...bytes];
    },
    async count(path, times) {
      const counter = await store(path, 0);
      while (counter.value < times) await counter.set(counter.value + 1);
      return counter.value;
    },
  };
});

async function startClerks(options = {}) {
  const root = supervisor(
    { intensity: 100 },
    ["ann", "bob"].map((name) => child({ id: name, name, start: clerk, placement: "thread" })),
  );
  const world = await simulate({ seed: 1, root, onCrash: false, ...options });
  return {
    world,
    ann: world.registry.via("ann").ask,
    bob: world.registry.via("bob").ask,
    crash: (name) => world.faults.crash(name, { unsynced: "lost" }),
    [Symbol.asyncDispose]: () => world[Symbol.asyncDispose](),
  };
}

describe("the temporary folder", () => {
  it("exists from the start, and survives a crash", async () => {
    await using clerks = await startClerks();
    assert.deepEqual(await clerks.ann.list("/tmp"), []);
    await clerks.crash("ann");
    assert.deepEqual(await clerks.ann.list("/tmp"), []);
  });
});

describe("a crash in a shared folder", () => {
  it("loses the unsynced files of each thread only when that thread crashes", async () => {
    await using clerks = await startClerks();
    const { ann, bob, crash } = clerks;
    await bob.put("/tmp/desk/bob/first");
    await ann.put("/tmp/desk/ann/note");
    await bob.put("/tmp/desk/bob/second");
    await crash("ann");
    assert.equal(await ann.get("/tmp/desk/ann/note"), "ENOENT");
    assert.deepEqual(await bob.get("/tmp/desk/bob/first"), [7]);
    assert.deepEqual(await bob.get("/tmp/desk/bob/second"), [7]);
    await crash("bob");
    assert.equal(await bob.get("/tmp/desk/bob/second"), "ENOENT");
  });

  it("keeps a folder that another thread has used, but not the files that it has not", async () => {
    await using clerks = await startClerks();
    const { world, ann, bob, crash } = clerks;
    await world.world.disk("ann").direct.makeDirectory("/tmp/office");
    await ann.put("/tmp/office/desk/ann");
    await bob.put("/tmp/office/desk/bob");
    await bob.list("/tmp");
    await crash("ann");
    assert.deepEqual(await bob.list("/tmp/office"), ["desk"]);
    assert.deepEqual(await bob.list("/tmp/office/desk"), ["bob"]);
  });

  it("loses a file once every thread that has seen it has crashed, or the disk has", async () => {
    await using clerks = await startClerks();
    const { world, ann, bob, crash } = clerks;
    await ann.put("/tmp/desk/note");
    await bob.get("/tmp/desk/note");
    await crash("ann");
    await crash("bob");
    assert.equal(await bob.get("/tmp/desk/note"), "ENOENT");

    await ann.put("/tmp/desk/note");
    await bob.get("/tmp/desk/note");
    world.world.disk("ann").crash({ unsynced: "lost" });
    assert.equal(await bob.get("/tmp/desk/note"), "ENOENT");
  });

  it("loses a file whose reader has exited, but not one whose writer has exited", async () => {
    await using clerks = await startClerks();
    const { world, ann, bob, crash } = clerks;
    await ann.put("/tmp/desk/ann");
    await bob.put("/tmp/desk/bob");
    await bob.get("/tmp/desk/ann");
    world.world.exit("bob");
    await world.advance(100);
    await crash("ann");
    assert.deepEqual(
      [await ann.get("/tmp/desk/ann"), await ann.get("/tmp/desk/bob")],
      ["ENOENT", [7]],
    );
  });

  it("warns once if another thread keeps it from losing its own data", async () => {
    const run = (reader, file) =>
      warningsIn(async () => {
        await using world = await simulate({ seed: 1 });
        const log = await world.spawn(clerk, undefined, { name: "log" });
        const meter = await world.spawn(clerk, undefined, { name: reader });
        await meter.ask.put("/tmp/shop/other");
        await log.ask.get("/tmp/shop/other");
        await log.ask.put(`/tmp/shop/${file}`);
        await meter.ask.get("/tmp/shop/orders");
        world.world.crash(log, { unsynced: "lost" });
      });
    assert.deepEqual(await run("meter", "unread"), []);
    assert.match((await run("meter", "orders")).join(), /of log .*\/shop\/orders.* thread meter/);
    assert.deepEqual(await run("meter", "orders"), []);
  });

  it("names the actor's disk in the warning, if its thread has another name", async () => {
    const warnings = await warningsIn(async () => {
      await using world = await simulate({ seed: 1, threads: { io: { size: 1 } } });
      const log = await world.spawn(clerk, undefined, { name: "log", placement: { pool: "io" } });
      await log.ask.put("/tmp/shop/orders");
      await (await world.spawn(clerk)).ask.get("/tmp/shop/orders");
      world.world.crash(log, { unsynced: "lost" });
    });
    assert.match(warnings.join(), /world\.world\.disk\("log"\)\.crash\(\)/);
  });

  /** Crashes a writer during the last of its `steps`, after a reader has seen the earlier steps. */
  const crashDuring = (steps: string[], reads: "get" | "list") =>
    warningsIn(async () => {
      await using world = await simulate({ seed: 1, latency: () => 0 });
      const spooler = actor(async ({ disk }) => {
        const file = await disk.open("/tmp/job.tmp", "create");
        return {
          write: () => file.write(Uint8Array.of(7), 0),
          sync: () => file.sync(),
          rename: () => disk.renameNew("/tmp/job.tmp", "/tmp/job"),
          syncFolder: () => disk.syncDirectory("/tmp"),
          look: () => disk.stat("/tmp/other"),
        };
      });
      const writer = await world.spawn(spooler, undefined, { name: `writer-${steps.join("-")}` });
      const reader = await world.spawn(clerk);
      for (const step of steps.slice(0, -1)) await writer.ask[step]();
      await reader.ask[reads](reads === "get" ? "/tmp/job.tmp" : "/tmp");
      world.world.disk(`writer-${steps.join("-")}`).change({ latency: () => 50 });
      writer.tell[steps.at(-1)!]();
      await world.advance(10);
      world.world.crash(writer, { unsynced: "lost" });
    });

  it("does not warn about a file that its thread was still writing or syncing", async () => {
    const steps = ["write", "sync", "rename", "syncFolder"];
    for (let count = 1; count <= steps.length; count++) {
      assert.deepEqual(await crashDuring(steps.slice(0, count), "list"), []);
    }
    assert.deepEqual(await crashDuring(["write", "sync"], "get"), []);
  });

  it("warns if the interrupted operation would not have synced the file", async () => {
    assert.equal((await crashDuring(["write", "write"], "get")).length, 1);
    assert.equal((await crashDuring(["write", "sync", "look"], "list")).length, 1);
  });

  it("does not warn about a store's write that another thread has seen", async () => {
    const warnings = await warningsIn(async () => {
      await using world = await simulate({ seed: 1, latency: () => 0 });
      const saver = await world.spawn(clerk, undefined, { name: "saver" });
      const lister = await world.spawn(clerk, undefined, { name: "lister" });
      await saver.ask.count("/tmp/shop/count", 1);
      world.world.disk("saver").change({ latency: () => 50 });
      saver.tell.count("/tmp/shop/count", 2);
      const hasSeenWrite = async () => (await lister.ask.list("/tmp/shop")).length > 1;
      while (!await hasSeenWrite()) assert.ok(world.now < 1_000);
      world.world.crash(saver, { unsynced: "lost" });
    });
    assert.deepEqual(warnings, []);
  });

  it("loses the writes that follow those that another thread has read", async () => {
    await using clerks = await startClerks();
    const { ann, bob, crash } = clerks;
    await ann.put("/tmp/desk/log");
    await ann.hold("/tmp/desk/log");
    await bob.get("/tmp/desk/log");
    await ann.writeHeld(8);
    await crash("ann");
    assert.deepEqual(await bob.get("/tmp/desk/log"), [7]);
  });

  it("restores no file in a folder that another thread has removed", async () => {
    await using clerks = await startClerks();
    const { world, ann, bob, crash } = clerks;
    world.world.disk("ann").put("/tmp/desk/note", Uint8Array.of(7));
    await ann.remove("/tmp/desk/note");
    await bob.removeDirectory("/tmp/desk");
    await crash("ann");
    assert.deepEqual(world.world.disk("ann").files(), []);
  });

  it("restores no file whose name another thread has reused in another case", async () => {
    await using clerks = await startClerks({ disk: { ignoresCase: true } });
    const { world, ann, bob, crash } = clerks;
    world.world.disk("ann").put("/tmp/desk/LOCK", Uint8Array.of(7));
    await ann.remove("/tmp/desk/LOCK");
    await bob.put("/tmp/desk/lock");
    await crash("ann");
    assert.deepEqual(await bob.list("/tmp/desk"), ["lock"]);
  });

  it("keeps what another thread has read, listed or found missing", async () => {
    await using clerks = await startClerks();
    const { ann, bob, crash } = clerks;
    await ann.put("/tmp/draft/note");
    await ann.rename("/tmp/draft", "/tmp/desk");
    await bob.get("/tmp/desk/note");
    await crash("ann");
    assert.deepEqual(await bob.get("/tmp/desk/note"), [7]);

    await ann.put("/tmp/desk/memo");
    await bob.list("/tmp/desk");
    await crash("ann");
    assert.deepEqual(await bob.list("/tmp/desk"), ["memo", "note"]);

    await ann.remove("/tmp/desk/note");
    await bob.get("/tmp/desk/note");
    await crash("ann");
    assert.equal(await bob.get("/tmp/desk/note"), "ENOENT");
  });

  it("keeps what another thread has read from an open file that was renamed", async () => {
    await using clerks = await startClerks();
    const { ann, bob, crash } = clerks;
    await ann.put("/tmp/desk/log");
    await bob.hold("/tmp/desk/log");
    await ann.hold("/tmp/desk/log");
    await ann.rename("/tmp/desk/log", "/tmp/desk/log.1");
    await ann.writeHeld(8);
    await bob.readHeld();
    await crash("ann");
    assert.deepEqual(await bob.readHeld(), [8]);
  });

  it("does not disturb the store of another thread", async () => {
    for (let seed = 1; seed <= costly.rounds(10); seed++) {
      await using clerks = await startClerks({ seed });
      const { world, ann, bob, crash } = clerks;
      const counted = bob.count("/tmp/data/bob.json", 30);
      for (let round = 1; round <= 3; round++) {
        await ann.count("/tmp/data/ann.json", round);
        await world.advance(round);
        await crash("ann");
      }
      assert.equal(await counted, 30);
    }
  });
});
