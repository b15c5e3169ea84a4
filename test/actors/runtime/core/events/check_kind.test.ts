import assert from "node:assert/strict";
import { test } from "node:test";
import { adviseOnKind } from "../../../../../src/actors/runtime/core/events/check_kind.ts";
import { SYSTEM_KINDS } from "../../../../../src/actors/runtime/core/events/system_kinds.ts";
import { createCluster, createSystem } from "../../../../../src/mod.ts";
import { EVENTS } from "../../../../../src/p2p/cluster/events/event_table.ts";
import { warningsIn } from "../../../../support/spelling.ts";

const ALL_KINDS = [...EVENTS.keys()];

test("a misspelled kind is matched to the built-in kind", () => {
  const meant = {
    "election.won": "election.win",
    "electoin.win": "election.win",
    "actor.exit": "actor.exited",
    "actor.crash": "actor.crashed",
    "actor:exited": "actor.exited",
    "superviser.restart": "supervisor.restart",
    "supervisor.restarted": "supervisor.restart",
    "supervisor.gaveup": "supervisor.gave_up",
    "dead_letter": "deadletter",
    "job.faild": "job.failed",
    "download.progerss": "download.progress",
  };
  for (const [kind, known] of Object.entries(meant)) {
    assert.equal(adviseOnKind(kind, ALL_KINDS), `Did you mean "${known}"?`, kind);
  }
});

test("built-in kinds and the ordinary kinds of applications cause no warning", () => {
  const families = "actor alarm app cache download email file job jobs key link message " +
    "messages name network node order peer storage task thread user worker";
  const words = "added changed closed complete completed created deleted done error expired fail " +
    "failed failure finished fired joined last left list login lost mailed read ready receive " +
    "received removed retried saved seen send sent started stopped update updated uploaded";
  const own = families.split(" ").flatMap((family) =>
    words.split(" ").map((word) => `${family}.${word}`)
  );
  for (const builtIn of [SYSTEM_KINDS, ALL_KINDS]) {
    const kinds = [
      ...ALL_KINDS,
      ...own,
      "*",
      "",
      "leader",
      "tick",
      "started",
      "factor.started",
      "key.stock",
    ];
    assert.deepEqual(kinds.filter((kind) => adviseOnKind(kind, builtIn) !== undefined), []);
  }
});

test("system.on() rejects a pattern, and warns once of a misspelled kind", async () => {
  await using system = await createSystem({ runtime: "simulation", seed: 1 });
  assert.throws(() => system.on("actor.*", () => {}), /Patterns are not supported/);
  const warnings = await warningsIn(() => {
    for (const kind of ["actor.exted", "actor.exted", "*", "order.paid"]) system.on(kind, () => {});
  });
  assert.deepEqual(warnings, ['troupe emits no event "actor.exted". Did you mean "actor.exited"?']);
});

test("cluster.on() rejects a misspelled kind", async () => {
  await using cluster = await createCluster({ runtime: "simulation", peers: 1, seed: 1 });
  cluster.on("election.win", () => {});
  assert.throws(() => cluster.on("election.won", () => {}), {
    code: "invalid_option",
    message: 'troupe emits no event "election.won". Did you mean "election.win"?',
  });
});
