import assert from "node:assert/strict";
import { test } from "node:test";
import { CLUSTER_PROFILES } from "../../../src/distributed/election/mod.ts";
import {
  adviseOnOverload,
  checkElectionCapacity,
  chooseSlowerProfile,
} from "../../../src/p2p/cluster/capacity.ts";

const HUNDRED = { peers: 100, inNetwork: false };

const choose = (settings, cores) => chooseSlowerProfile(settings, cores, "program")?.profile;

test("checkElectionCapacity() warns about too many peers per core and suggests a profile", () => {
  assert.match(
    checkElectionCapacity({ peers: 25, profile: "turbo", inNetwork: false }, 2)!,
    /^25 peers on 2 cores .* is 15 ms\. .*--profile default to avoid them\.$/,
  );
  assert.match(checkElectionCapacity(HUNDRED, 2)!, /--profile scaled/);
  assert.match(checkElectionCapacity({ ...HUNDRED, inNetwork: true }, 2)!, /--profile crowd/);
  const timers = { timeoutMin: 160 };
  assert.match(checkElectionCapacity({ ...HUNDRED, timers }, 2)!, /use a longer --timeout/);
});

test("checkElectionCapacity() does not warn if the election fits within the timeout", () => {
  for (const [peers, profile] of [[5, "turbo"], [25, "default"], [100, "crowd"], [100, "scaled"]]) {
    assert.equal(checkElectionCapacity({ peers, profile, inNetwork: false }, 2), undefined);
  }
});

test("scaled is chosen only if the default cannot elect and the user chose no timers", () => {
  assert.equal(choose(HUNDRED, 2), "scaled");
  assert.equal(choose({ ...HUNDRED, timers: {} }, 2), "scaled");
  assert.equal(choose(HUNDRED, 4), undefined);
  const others = [
    { peers: 50 },
    { voters: 3 },
    { profile: "default" },
    { timers: { heartbeat: 40 } },
    {
      inNetwork: true,
    },
  ];
  for (const other of others) {
    assert.equal(choose({ ...HUNDRED, ...other }, 2), undefined, JSON.stringify(other));
  }
});

test("the chosen profile is slow enough for a fraction of a core", () => {
  const profiles = [[5, 0.25], [12, 0.25], [20, 0.25], [20, 0.5], [20, 1], [40, 1], [20, 0.01]]
    .map(([peers, cores]) => choose({ peers, inNetwork: false }, cores));
  assert.deepEqual(profiles, [undefined, "crowd", "crowd", "scaled", undefined, "scaled", "crowd"]);
  assert.match(
    chooseSlowerProfile({ peers: 20, inNetwork: false }, 1 / 3, "command")!.notice,
    /^20 peers on 0\.33 cores .* the profile crowd, .* 500 ms\. Pass --profile crowd /,
  );
});

test("advice on overload names a profile only if it has longer timeouts", () => {
  const advise = (settings) => adviseOnOverload({ ...HUNDRED, ...settings }, "command");
  assert.match(advise({ peers: 5 }), /--profile crowd/);
  assert.match(advise({ profile: "crowd" }), /--profile scaled/);
  assert.match(advise({ inNetwork: true }), /--profile crowd/);
  assert.match(advise({ profile: "scaled" }), /--timeout/);
  assert.match(advise({ profile: "wan" }), /--profile scaled/);
  assert.match(advise({ profile: "wan", peers: 50 }), /--timeout/);
  assert.match(adviseOnOverload(HUNDRED, "program"), /profile: "scaled"/);
  for (const profile of CLUSTER_PROFILES) {
    for (const peers of [5, 50, 100]) assert.ok(!advise({ peers, profile }).includes(profile));
  }
});
