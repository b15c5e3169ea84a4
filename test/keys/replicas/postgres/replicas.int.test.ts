import assert from "node:assert/strict";
import { it } from "node:test";
import { shardOf } from "../../../../src/keys/replicas/table.ts";
import { eventually } from "../../../support/eventually.ts";
import { describeOnServer, KEYS, type Replica, type Service, untilShared } from "./service.ts";

const BOTH = { names: ["a", "b"], connect: {} };

async function startPair(service: Service, options = BOTH): Promise<Replica[]> {
  const pair = await Promise.all([service.start(options), service.start(options)]);
  for (const name of options.names) await untilShared(pair, name);
  return pair;
}

/** Returns the name of one of the active `KEYS` that `replica` runs. */
async function findLocalKey({ system }: Replica): Promise<string> {
  for (const key of KEYS) if (await system.registry.whereis(`a/${key}`)) return `a/${key}`;
  assert.fail("The replica runs no key");
}

describeOnServer("connected replicas", (open) => {
  it("form one cluster, whatever their search_path", async () => {
    await using service = await open();
    const pool = service.createPool({ options: `-c search_path=${service.schema}` });
    const pair = [await service.start({ connect: {} }), await service.start({ connect: {}, pool })];
    await untilShared(pair);
    await pair[0]!.addAll(1);
    await pair[1]!.addAll(2);
  });

  it("reject an ask from onTerminate to a key that moves with the caller", async () => {
    await using service = await open();
    const [leaving, staying] = await startPair(service);
    await leaving.addAll(1);
    const name = await findLocalKey(leaving);
    let neighbor = 0;
    while (shardOf(`${neighbor}`, 256) !== shardOf(name.slice("a/".length), 256)) neighbor++;
    await leaving.key(name).askAtStop(`a/${neighbor}`);
    await leaving.system.shutdown();
    assert.equal(await staying.key(name).get(), "deadlock");
  });

  it("fail no call between two children of one lease during a rolling update", async () => {
    await using service = await open();
    const old = await startPair(service);
    assert.equal((await service.sql("TABLE troupe_members")).length, 2);
    const entry = await service.start(BOTH);
    let isRolling = true;
    const callers = KEYS.map(async (key, index) => {
      const [outer, inner] = index % 2 === 0 ? "ab" : "ba";
      let count = 0;
      while (isRolling) {
        assert.equal(await entry.key(`${outer}/${key}`).addAlong([`${inner}/in-${key}`]), ++count);
      }
      assert.equal(await entry.key(`${inner}/in-${key}`).get(), count);
    });
    async function roll() {
      await old[0]!.system.shutdown();
      const added = await service.start(BOTH);
      await old[1]!.system.shutdown();
      await untilShared([entry, added]);
    }
    await Promise.all([...callers, roll().finally(() => isRolling = false)]);
    assert.deepEqual([...old, entry].flatMap(({ warnings }) => warnings), []);
  });

  it("run a release that adds one child and removes another", async () => {
    await using service = await open();
    const old = await service.start({ names: ["a", "removed"], connect: {} });
    await old.addAll(1, "removed");
    const next = await service.start({ names: ["a", "added"], connect: {} });
    await untilShared([old, next]);
    await Promise.all([old.addAll(1), old.addAll(2, "removed"), next.addAll(1, "added")]);
    await old.system.shutdown();
    await Promise.all([next.addAll(2), next.addAll(2, "added")]);
    assert.deepEqual([...old.warnings, ...next.warnings], []);
  });

  it("serve all keys again after one child has been killed", async () => {
    await using service = await open();
    const [struck, other] = await startPair(service);
    for (const name of BOTH.names) await other.addAll(1, name);
    const killed = await struck.system.registry.whereis("a");
    await struck.system.kill(killed);
    for (const name of BOTH.names) {
      await untilShared([struck, other], name);
      await struck.addAll(2, name);
      await other.addAll(3, name);
    }
  });

  it("detect a deadlock between their keys", async () => {
    await using service = await open();
    const pair = await startPair(service);
    await pair[0]!.addAll(1);
    const [near, far] = await Promise.all(pair.map(findLocalKey));
    await assert.rejects(pair[0]!.key(near).addAlong([far, near]), /deadlock/i);
  });

  it("relay a stream with backpressure, and end it when its key moves", async () => {
    await using service = await open();
    const [reader, owner] = await startPair(service);
    await reader.addAll(1);
    const key = reader.key(await findLocalKey(owner));
    let count = 0;
    await assert.rejects(async () => {
      for await (const number of await key.numbers()) {
        assert.equal(number, count++);
        if (count !== 500) continue;
        await reader.addAll(2);
        assert.ok(await key.produced() < 1_000);
        await owner.system.shutdown();
      }
    }, { code: "owner_lost", message: /subscribe again/ });
    assert.ok(count >= 500);
    assert.equal(await key.get(), 2);
  });

  it("hand over their keys when the connection is disposed of before the system", async () => {
    await using service = await open();
    const [leaving, staying] = await startPair(service, {
      ...BOTH,
      connect: { placement: "thread" },
    });
    await leaving.addAll(1);
    await Promise.all([leaving.connection![Symbol.asyncDispose](), staying.addAll(2)]);
    await untilShared([staying]);
    await eventually("not ready", async () => !(await leaving.status()).ready);
    await staying.addAll(3);
    await leaving.system.shutdown();
    assert.equal((await service.sql("TABLE troupe_members")).length, 1);
    assert.deepEqual([...leaving.warnings, ...staying.warnings], []);
  });
});
