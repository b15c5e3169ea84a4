import assert from "node:assert/strict";
import { test } from "node:test";
import { startProxy } from "../../support/databases/proxy.ts";
import { memoryLeases } from "../../../src/distributed/singleton/stores/memory.ts";
import { connectMachines, createSystem } from "../../../src/mod.ts";
import { startReplica } from "./replica.ts";

const NETWORK = {
  passphrase: "only for tests",
  listen: "127.0.0.1:0",
  placement: "local",
} as const;

test("a wrong passphrase is named in a warning and in errors, even after a silence", async () => {
  await using host = await createSystem();
  const { ask: store } = await host.spawn(memoryLeases, { hasLostData: false });
  await using leader = await startReplica(store);
  const { place } = await connectMachines(leader.system, NETWORK);
  using firewall = await startProxy(0);
  firewall.hang();
  let address = `127.0.0.1:${firewall.port}`;
  await leader.ping();
  // The follower must not take over if its startup blocks the shared thread for a whole `ttl`.
  const readOnly = {
    async read(name) {
      const holder = await store.read(name);
      return holder && { ...holder, info: holder.info.replace(place.addresses[0], address) };
    },
    release: store.release,
    claim: () => Promise.resolve(undefined),
  };
  await using follower = await startReplica(readOnly, { ...NETWORK, passphrase: "another secret" });
  await follower.warning(/cannot call the leader.*firewall/);
  address = place.addresses[0];
  await follower.warning(/cannot call the leader.*Wrong passphrase/);
  await assert.rejects(follower.ping(500), /Its leader is .*Wrong passphrase/);
  assert.equal(follower.warnings.filter((text) => /passphrase/.test(text)).length, 1);
});

test("connected processes with different stores both warn about two instances", async () => {
  await using host = await createSystem();
  const newStore = async () => (await host.spawn(memoryLeases, { hasLostData: false })).ask;
  await using first = await startReplica(await newStore());
  const { place } = await connectMachines(first.system, NETWORK);
  await using second = await startReplica(await newStore(), { ...NETWORK, join: place.addresses });
  for (const replica of [first, second]) await replica.warning(/2 instances run at once/);
});
