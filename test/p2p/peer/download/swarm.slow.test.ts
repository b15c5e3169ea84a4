// Random swarms with unequal limits and lines, free riders, arrivals, departures and several owners.

import assert from "node:assert/strict";
import { test } from "node:test";
import { budget } from "../../../support/budget.ts";
import { MIB } from "../../../support/crowd.ts";
import { boundOf } from "../../../support/swarm/bound.ts";
import { generateSwarm } from "../../../support/swarm/generate.ts";
import { simulateSwarm } from "../../../support/swarm/simulate.ts";

const CONSTRAINTS = ["limits", "lines", "mixed"] as const;
const SWARMS = Array.from(
  { length: budget(12, 90) },
  (_, i) => ({ constraint: CONSTRAINTS[i % 3], ...generateSwarm(i + 1, CONSTRAINTS[i % 3]) }),
);

for (const swarm of SWARMS) {
  const name = `swarm ${swarm.seed} (${swarm.constraint})`;
  test(`every download of ${name} ends with the right bytes, within the limits`, async () => {
    const { failures } = await simulateSwarm(swarm);
    assert.deepEqual(failures, [], `${failures.join("; ")}: ${JSON.stringify(swarm.traits)}`);
  });
}

test("the swarms include every trait, with limits and with lines", () => {
  const traits = {
    content: "small",
    links: "classes",
    arrivals: "poisson",
    leaving: "leave",
    riders: "some",
    owners: "several",
    wants: "different",
  };
  for (const [name, value] of Object.entries(traits)) {
    const peers = SWARMS.filter((swarm) => swarm.traits[name] === value)
      .flatMap((swarm) => swarm.peers);
    assert.equal(new Set(peers.map(({ hasLine }) => hasLine)).size, 2, name);
  }
});

test("the bound is the slowest of the owner, a downloader and the sum of all uplinks", () => {
  const secondsOf = (ownerUp, up, down) => {
    const peer = (id, rest) => ({ id, up, down, hasLine: true, arrivesMs: 0, ...rest });
    const peers = [peer("a", { up: ownerUp }), peer("b", { wants: 0 }), peer("c", { wants: 0 })];
    return Math.round(boundOf({ traits: {}, peers, sets: [[12 * MIB]] }).lastMs / 10) / 100;
  };
  assert.equal(secondsOf(MIB, MIB, Infinity), 12);
  assert.equal(secondsOf(4 * MIB, 4 * MIB, 2 * MIB), 6);
  assert.equal(secondsOf(4 * MIB, MIB, Infinity), 4);
});
