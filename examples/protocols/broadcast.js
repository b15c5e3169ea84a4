// Broadcast in a tree. Each node forwards a message to all its neighbors except the sender. A
// broadcast therefore takes `nodes - 1` messages, and at most the tree's diameter times the latency.

import assert from "node:assert/strict";
import { actor, child, fromModule, supervisor } from "troupe";
import { constant } from "troupe/testing";

const listNames = (count) => Array.from({ length: count }, (_, i) => `n${i + 1}`);

export const node = actor((ctx, { name, neighbors }) => {
  const delivered = new Set();

  function deliver(value, startedAt, sender) {
    if (delivered.has(value)) return;
    delivered.add(value);
    ctx.emit("sample", { name: "delivery", value: Date.now() - startedAt, unit: "ms" });
    for (const neighbor of neighbors) {
      if (neighbor !== sender) ctx.registry.via(neighbor).tell.forward(value, startedAt, name);
    }
  }

  return {
    broadcast: (value) => deliver(value, Date.now()),
    forward: deliver,
    read: () => [...delivered],
  };
});

export function root({ params }) {
  const names = listNames(params.nodes);
  const parentOf = (i) => Math.floor((i - 1) / params.fanout);
  const start = fromModule(new URL(import.meta.url), "node");
  const nodes = names.map((name, i) => {
    const neighbors = names.filter((_, k) => parentOf(k) === i || parentOf(i) === k);
    return child({ id: name, name, start, args: { name, neighbors }, placement: "thread" });
  });
  return supervisor({ intensity: 100 }, nodes);
}

export const options = ({ params }) => ({ latency: constant(params.latency) });

export function work({ registry, params }) {
  // The last node is a deepest leaf, so its message crosses the whole diameter.
  registry.via(`n${params.nodes}`).tell.broadcast("hello");
}

export const checks = {
  async delivered({ registry, params }) {
    await Promise.all(
      listNames(params.nodes).map(async (name) => {
        const values = await registry.via(name).ask.read();
        assert.ok(values.includes("hello"), `${name} did not deliver the message`);
      }),
    );
  },
};
