import assert from "node:assert/strict";
import { test } from "node:test";
import {
  createRemoteProxy,
  dispatchRequest,
  type DispatchTargets,
  METHODS,
  type SocketCall,
} from "../../../src/cli/control/methods.ts";

/** Both ends with JSON between them; the cluster's members note how they are called. */
function ends() {
  const sent: unknown[] = [];
  const called: unknown[] = [];
  const noting = (owner: string, more: object = {}) =>
    new Proxy(more, {
      get: (_, member: string) =>
        Reflect.get(more, member) ?? ((...args: unknown[]) => {
          called.push([`${owner}.${member}`, ...JSON.parse(JSON.stringify(args))]);
          return Promise.resolve([]);
        }),
    });
  const parts = { peer: noting, machines: noting("machines"), registry: noting("registry") };
  const served = {
    socket: noting("socket"),
    faultCommands: noting("faultCommands"),
    cluster: noting("cluster", parts),
  } as DispatchTargets;
  const call = { signal: new AbortController().signal, progress: () => {} };
  const ask: SocketCall = async (method, params = {}) => {
    const wire = JSON.parse(JSON.stringify(params));
    sent.push([method, wire]);
    return await dispatchRequest(method, served, wire, call);
  };
  return { ask, sent, called };
}

test("the control socket keeps all released method names", () => {
  const names = `hello view inspect names tracker crash restart stop crash.registry down
    peer.status peer.files peer.network peer.refresh peer.election peer.search peer.cancel peer.verify
    peer.limit peer.share peer.unshare peer.download peer.downloadFolder peer.unfollow
    fault fault.partition fault.link fault.pause fault.slow fault.timers fault.heal fault.active
    voters.add voters.remove voters.force machines machines.forget machines.admit subscribe unsubscribe`;
  assert.deepEqual(names.split(/\s+/).filter((name) => !METHODS.has(name)), []);
});

test("arguments are sent by name and reach the member in their original positions", async () => {
  const { ask, sent, called } = ends();
  await createRemoteProxy("faultCommands", ask).link(
    "peer-1",
    "peer-2",
    { delay: 5 },
    { forMs: 9 },
  );
  await createRemoteProxy("faultCommands", ask).crash("peer-1", undefined, { hold: true });
  await createRemoteProxy("cluster", ask).restart(3);
  assert.deepEqual(sent, [
    ["fault.link", { from: "peer-1", to: "peer-2", fault: { delay: 5 }, forMs: 9 }],
    ["crash", { peer: "peer-1", hold: true }],
    ["restart", { peer: "3" }],
  ]);
  assert.deepEqual(called, [
    ["faultCommands.link", "peer-1", "peer-2", { delay: 5 }, { forMs: 9 }],
    ["faultCommands.crash", "peer-1", null, { hold: true }],
    ["cluster.restart", "3"],
  ]);
});

test("peer.verify repairs by default through the client, but not in a raw request", async () => {
  const { ask, called } = ends();
  await createRemoteProxy("peer", (method, params) => ask(method, { ...params, peer: "peer-2" }))
    .verify();
  await ask("peer.verify", { peer: "peer-2" });
  assert.deepEqual(called, [
    ["peer-2.verify", { repair: true }],
    ["peer-2.verify", { repair: false }],
  ]);
});

test("a parameter of the wrong type is rejected by name before the method runs", async () => {
  const { ask, called } = ends();
  const right = { text: "a", number: 1, flag: true, texts: [], groups: [], object: {} };
  for (const [method, { params }] of METHODS) {
    const good = Object.fromEntries(
      Object.entries(params).map((
        [name, type],
      ) => [name, Reflect.get(right, type.replace("?", ""))]),
    );
    for (const name of Object.keys(params)) {
      const message = new RegExp(`^${name} is -1, expected `);
      await assert.rejects(ask(method, { ...good, [name]: -1 }), {
        code: "invalid_option",
        message,
      });
    }
  }
  await assert.rejects(
    ask("peer.search", { peer: "peer-1" }),
    /query is undefined, expected a string/,
  );
  await assert.rejects(ask("constructor"), /Unknown method "constructor"/);
  assert.deepEqual(called, []);
});
