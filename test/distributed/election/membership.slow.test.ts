import assert from "node:assert/strict";
import { test } from "node:test";
import {
  type Config,
  type Effect,
  firstRecord,
  isConfigAgreed,
  isServing,
  leaseUntil,
  type VoterSetChange,
} from "../../../src/distributed/election/mod.ts";
import {
  boot,
  bootedPeer,
  type ByHand,
  denied,
  feed,
  makePeer,
  makeTracker,
  receive,
  restarted,
  sent,
  timeOut,
  traced,
  written,
} from "./support/by_hand.ts";
import { type Network, watchedNetwork } from "./support/network.ts";
import { runRandomFaults } from "./support/random_faults.ts";
import { budget } from "../../support/budget.ts";

const ABC = ["a", "b", "c"];

function change(peer: ByHand, wanted: VoterSetChange): void {
  feed(peer, { kind: "reconfigure", change: wanted });
}

/** `from` answers the tracker's last heartbeat, holding the electorate of that id. */
function answer(tracker: ByHand, from: string, config: Config = tracker.state.config): void {
  const { epoch, seq } = tracker.state;
  const { epoch: configEpoch, version: configVersion } = config;
  receive(tracker, from, { kind: "HB_R", epoch, seq, configEpoch, configVersion });
}

/** A tracker of epoch 1 that serves. */
function servingTracker(electorate: readonly string[] = ABC): ByHand {
  const a = bootedPeer("a", electorate);
  const others = electorate.filter((id) => id !== "a");
  makeTracker(a, others);
  for (const id of others) answer(a, id);
  assert.ok(isServing(a.state, a.now) || electorate.length === 1);
  return a;
}

/** Kinds of what was sent to `to`. */
function kindsTo(peer: ByHand, to: string): string[] {
  return sent(peer).filter((out) => out.to === to).map(({ message }) => message.kind);
}

/** Tells `to` the electorate of `from`, which it shows to hold an older one. */
function tell(from: ByHand, to: ByHand): void {
  const { config } = from.state;
  receive(to, from.id, {
    kind: "CONFIG",
    epoch: from.state.epoch,
    configEpoch: config.epoch,
    configVersion: config.version,
    voters: config.voters,
  });
}

test("46: a tracker reissues the voter set in its own epoch, and waits for a quorum to store it before a change", () => {
  const a = servingTracker();
  change(a, { add: "d" });
  assert.deepEqual(a.state.config, { epoch: 1, version: 1, voters: ABC });
  assert.deepEqual(kindsTo(a, "b"), ["CONFIG", "HB"]);
  written(a);
  assert.equal(a.state.config.version, 1, "the tracker alone is no quorum");
  answer(a, "b", { epoch: 0, version: 1, voters: ABC });
  assert.equal(a.state.config.version, 1, "an answer under an older electorate does not count");
  answer(a, "b");
  assert.deepEqual(a.state.config, { epoch: 1, version: 2, voters: [...ABC, "d"] });
  assert.deepEqual(kindsTo(a, "d"), ["CONFIG", "HB"]);
  assert.equal(a.state.change, undefined);
});

test("46: a change waits until a quorum has stored the previous change, and only one change can be pending", () => {
  const a = servingTracker();
  change(a, { add: "d" });
  written(a);
  answer(a, "b");
  change(a, { add: "e" });
  change(a, { add: "f" });
  assert.deepEqual(traced(a, "config_refused").map(({ why }) => why), ["busy"]);
  written(a);
  answer(a, "b");
  assert.equal(a.state.config.version, 2, "two of four are no quorum");
  assert.equal(isConfigAgreed(a.state), false);
  answer(a, "d");
  assert.deepEqual(a.state.config.voters, ["a", "b", "c", "d", "e"]);
});

test("46: a tracker counts itself as having stored the voter set only after its write finishes", () => {
  const a = servingTracker();
  change(a, { add: "d" });
  answer(a, "b");
  const { writes, incarnation } = a.state;
  feed(a, { kind: "persisted", write: writes - 1, incarnation });
  assert.equal(a.state.config.version, 1);
  written(a);
  assert.equal(a.state.config.version, 2);
});

test("46: a heartbeat reply for another epoch does not count as storing the voter set", () => {
  const a = servingTracker();
  change(a, { add: "d" });
  written(a);
  const { seq } = a.state;
  receive(a, "b", {
    kind: "HB_R",
    epoch: 0,
    myEpoch: 1,
    seq,
    configEpoch: 1,
    configVersion: 1,
  });
  assert.equal(a.state.config.version, 1);
});

test("46: an invalid voter set change is rejected with its reason", () => {
  const a = servingTracker();
  const refused = (wanted: VoterSetChange): string | undefined => {
    change(a, wanted);
    return traced(a, "config_refused")[0]?.why;
  };
  assert.equal(refused({ remove: "a" }), "resign_first");
  const b = bootedPeer("b", ABC);
  change(b, { add: "d" });
  assert.equal(traced(b, "config_refused")[0]?.why, "not_tracker");
});

test("46: a change that is already applied only waits until a quorum has stored the voter set", () => {
  const a = servingTracker();
  change(a, { add: "b" });
  assert.deepEqual(traced(a, "config_agreed"), []);
  written(a);
  answer(a, "b");
  const agreed = [{ kind: "config_agreed", epoch: 1, version: 1, voters: ABC }] as const;
  assert.deepEqual(traced(a, "config_agreed"), agreed);
  change(a, { remove: "d" });
  assert.deepEqual(traced(a, "config_agreed"), agreed);
  assert.deepEqual([a.state.change, a.state.config.version], [undefined, 1]);
});

test("46: a learner that becomes a voter persists the voter set, waits a timeout, and can then vote and campaign", () => {
  const d = makePeer("d", ABC);
  boot(d, { kind: "ok", record: firstRecord(ABC) });
  assert.equal(d.state.role, "learner");
  const a = servingTracker();
  feed(a, { kind: "learners", peers: ["d"] });
  change(a, { add: "d" });
  written(a);
  answer(a, "b");
  tell(a, d);
  assert.deepEqual([d.state.role, d.record.config], ["follower", a.state.config]);
  assert.equal(traced(d, "voter").length, 1);
  written(d);
  d.now += d.state.settings.timeoutMin;
  const { epoch: configEpoch, version: configVersion } = d.state.config;
  receive(d, "b", { kind: "VOTE", epoch: 2, configEpoch, configVersion });
  assert.equal(d.state.votedFor, "b");
  const again = restarted(d);
  timeOut(again);
  assert.equal(again.state.role, "precandidate");
});

test("46: a learner that restarts before it learns of its promotion keeps its promise to the tracker", () => {
  const d = makePeer("d", ABC);
  boot(d, { kind: "ok", record: { ...firstRecord(ABC), incarnation: 1 } });
  written(d);
  const voters = [...ABC, "d"];
  const news = { kind: "CONFIG", epoch: 1, configEpoch: 1, configVersion: 2, voters } as const;
  receive(d, "b", news);
  receive(d, "b", { kind: "VOTE", epoch: 2, configEpoch: 1, configVersion: 2 });
  assert.equal(denied(d), "lease");
});

test("46: a removed voter abandons its round and remains a learner after a restart", () => {
  const c = bootedPeer("c", ABC);
  timeOut(c);
  assert.equal(c.state.role, "precandidate");
  receive(c, "a", {
    kind: "CONFIG",
    epoch: 1,
    configEpoch: 1,
    configVersion: 2,
    voters: ["a", "b"],
  });
  assert.deepEqual([c.state.role, c.state.tally], ["learner", []]);
  assert.equal(traced(c, "learner")[0]?.why, "removed");
  c.now += 10_000;
  timeOut(c);
  assert.deepEqual(sent(c), []);
  assert.equal(restarted(c).state.role, "learner");
});

test("46: a candidate whose voter set changes cannot win that epoch", () => {
  const a = bootedPeer("a", ABC);
  timeOut(a);
  receive(a, "b", { kind: "PREVOTE_R", epoch: 1, myEpoch: 0 });
  written(a);
  assert.equal(a.state.role, "candidate");
  receive(a, "c", {
    kind: "CONFIG",
    epoch: 1,
    configEpoch: 0,
    configVersion: 2,
    voters: [...ABC, "d"],
  });
  receive(a, "b", { kind: "VOTE_R", epoch: 1 });
  receive(a, "c", { kind: "VOTE_R", epoch: 1 });
  assert.equal(a.state.role, "follower");
  receive(a, "c", { kind: "VOTE", epoch: 1, configVersion: 2, uri: "peer://0" });
  assert.equal(denied(a), "sealed");
});

test("46: a peer sends its voter set to any peer with an older set, and never adopts an older set", () => {
  const b = bootedPeer("b", ABC);
  const news = {
    kind: "CONFIG",
    epoch: 1,
    configEpoch: 1,
    configVersion: 2,
    voters: [...ABC, "d"],
  } as const;
  receive(b, "a", news);
  receive(b, "c", { kind: "PREVOTE", epoch: 2 });
  assert.deepEqual(kindsTo(b, "c"), ["CONFIG", "PREVOTE_R"]);
  assert.equal(denied(b), "old_config");
  receive(b, "a", { ...news, configVersion: 1, voters: ABC });
  assert.equal(b.state.config.version, 2, "an older electorate is not taken over");
});

test("46: a tracker supersedes an earlier tracker's unfinished change", () => {
  const a = bootedPeer("a", ABC, { epoch: 4 });
  makeTracker(a, ["b", "c"]);
  assert.deepEqual([a.state.epoch, a.state.config.epoch], [5, 0]);
  receive(a, "c", { kind: "PREVOTE", epoch: 6, configEpoch: 4, configVersion: 2 });
  assert.deepEqual(a.state.config, { epoch: 5, version: 1, voters: ABC });
  assert.equal(a.state.role, "tracker");
});

test("46: a tracker steps down when it receives a voter set from a higher epoch", () => {
  const a = servingTracker();
  receive(a, "b", {
    kind: "CONFIG",
    epoch: 3,
    configEpoch: 3,
    configVersion: 2,
    voters: [...ABC, "d"],
  });
  assert.deepEqual([a.state.role, a.state.epoch], ["follower", 3]);
  assert.equal(a.state.config.version, 2);
});

test("46: a tracker that steps down drops its pending change", () => {
  const a = servingTracker();
  change(a, { add: "d" });
  feed(a, { kind: "resign" });
  assert.deepEqual(traced(a, "config_dropped"), [{ kind: "config_dropped", change: { add: "d" } }]);
  assert.deepEqual([a.state.change, a.state.holders], [undefined, []]);
});

test("46: a sole voter that adds a second voter remains the tracker, and regains its lease from the first reply", () => {
  const a = servingTracker(["a"]);
  written(a);
  change(a, { add: "b" });
  written(a);
  assert.deepEqual(a.state.config.voters, ["a"], "nobody knows whether it is there");
  answer(a, "b");
  written(a);
  assert.deepEqual(a.state.config.voters, ["a", "b"]);
  assert.equal(isServing(a.state, a.now), false);
  timeOut(a);
  assert.equal(a.state.role, "tracker");
  answer(a, "b");
  assert.ok(isServing(a.state, a.now));
  a.now = Math.max(leaseUntil(a.state), a.state.graceUntil);
  timeOut(a);
  assert.equal(a.state.role, "follower");
});

test("a peer that lost its record adopts a new voter set, but remains a learner", () => {
  const c = makePeer("c", ABC);
  boot(c, { kind: "missing" });
  receive(c, "a", {
    kind: "CONFIG",
    epoch: 1,
    configEpoch: 1,
    configVersion: 2,
    voters: [...ABC, "d"],
  });
  assert.deepEqual([c.state.role, c.state.config.version], ["learner", 2]);
  assert.ok(c.effects.every((effect) => effect.kind !== "persist"));
});

/** One heartbeat after the other for `ms`, which `others` answer. */
function keepOffice(tracker: ByHand, others: readonly string[], ms: number): void {
  const end = tracker.now + ms;
  while (tracker.now < end) {
    timeOut(tracker);
    for (const id of others) answer(tracker, id);
    written(tracker);
  }
}

test("a voter needed for the quorum is removed only if another voter responds within three seconds", () => {
  for (const back of [true, false]) {
    const a = servingTracker();
    keepOffice(a, ["b"], 1_000);
    change(a, { remove: "b" });
    keepOffice(a, ["b"], 2_500);
    assert.deepEqual(a.state.config.voters, ABC);
    const refused: Effect[] = [];
    for (let beats = 0; beats < 20; beats++) {
      keepOffice(a, back ? ["b", "c"] : ["b"], 1);
      refused.push(...a.effects);
    }
    assert.deepEqual(a.state.config.voters, back ? ["a", "c"] : ABC);
    assert.equal(a.state.change, undefined);
  }
});

test("a tracker asked to remove itself reports no_quorum before resign_first", () => {
  const a = servingTracker();
  keepOffice(a, ["b"], 1_000);
  change(a, { remove: "a" });
  const why = (): unknown => traced(a, "config_refused")[0];
  while (why() === undefined) {
    timeOut(a);
    if (why() === undefined) answer(a, "b");
  }
  const refused = { kind: "config_refused", change: { remove: "a" } };
  assert.deepEqual(why(), { ...refused, why: "no_quorum", missing: ["c"] });
  change(a, { remove: "a" });
  timeOut(a);
  answer(a, "b");
  answer(a, "c");
  assert.deepEqual(why(), { ...refused, why: "resign_first" });
});

test("a tracker emits voters_missing after three seconds of silence, and again when the voters return", () => {
  const a = servingTracker();
  const told: unknown[] = [];
  const beat = (others: readonly string[]): void => {
    timeOut(a);
    told.push(...traced(a, "voters_missing"));
    for (const id of others) answer(a, id);
  };
  const from = a.now;
  while (told.length === 0) beat(["b"]);
  assert.ok(a.now - from >= 3_000 && a.now - from < 3_300, `${a.now - from} ms`);
  for (let i = 0; i < 100; i++) beat(["b"]);
  for (let i = 0; i < 100; i++) beat(["b", "c"]);
  const event = { kind: "voters_missing", epoch: 1 };
  assert.deepEqual(told, [
    { ...event, missing: ["c"], spare: 0 },
    { ...event, missing: [], spare: 1 },
  ]);
});

test("a forced voter set is persisted with its epoch and spreads to other peers", () => {
  const a = bootedPeer("a", ABC, { epoch: 4 });
  const voters = ["a", "b#2"];
  feed(a, { kind: "force", epoch: 1_004, voters });
  const config = { epoch: 1_004, version: 1, voters };
  assert.deepEqual(
    [a.record.epoch, a.record.votedFor, a.record.config],
    [1_004, undefined, config],
  );
  const forced = { kind: "config_forced", epoch: 1_004, version: 1, voters, before: ABC };
  assert.deepEqual(traced(a, "config_forced"), [forced]);
  const c = bootedPeer("c", ABC, { epoch: 4 });
  tell(a, c);
  assert.deepEqual([c.state.role, c.record.config], ["learner", config]);
  feed(a, { kind: "force", epoch: 1_004, voters: ["a"] });
  assert.deepEqual(a.state.config, config, "not above its epoch");
});

/** Waits until the tracker's electorate is `voters`, and agreed on. */
function agreed(network: Network, voters: readonly string[]): boolean {
  return network.runUntil(() => {
    const tracker = network.all().find((node) => node.up && isConfigAgreed(node.state));
    return tracker !== undefined &&
      [...tracker.state.config.voters].sort().join() === [...voters].sort().join();
  }, 5_000);
}

test("46: all original voters can be replaced one at a time, and elections continue past epoch 100", () => {
  const { network } = watchedNetwork({ peers: 6, voters: 3, seed: 46 });
  const [p1, p2, p3, p4, p5, p6] = network.ids as [string, string, string, string, string, string];
  const all = (peers: readonly string[], wanted: VoterSetChange): void => {
    for (const id of peers) network.feed(id, { kind: "reconfigure", change: wanted });
  };
  let voters = [p1, p2, p3];
  for (const [join, leave] of [[p4, p1], [p5, p2], [p6, p3]] as const) {
    all(network.ids, { add: join });
    voters = [...voters, join];
    assert.ok(agreed(network, voters), `with ${join}`);
    network.feed(leave, { kind: "resign" });
    assert.ok(network.runUntil(() => network.agreed() !== undefined, 5_000));
    all(network.ids, { remove: leave });
    voters = voters.filter((id) => id !== leave);
    assert.ok(agreed(network, voters), `without ${leave}`);
  }
  network.crash(p1);
  network.crash(p2);
  network.crash(p3);
  while (network.wins.length < 102) {
    const { length } = network.wins;
    assert.ok(network.runUntil(() => network.serving() !== undefined, 5_000));
    network.feed(network.serving()!, { kind: "resign" });
    assert.ok(network.runUntil(() => network.wins.length > length, 5_000));
  }
  assert.ok(network.runUntil(() => network.agreed() !== undefined, 5_000));
  assert.ok(network.node(p4).state.epoch > 100);
});

test("46: a tracker in a minority partition completes no change, and its unfinished change is superseded", () => {
  const { network, tracker } = watchedNetwork({ peers: 5, seed: 47 });
  const [near, ...rest] = network.ids.filter((id) => id !== tracker) as [string, ...string[]];
  network.partition([tracker, near], rest);
  // Both carried out, it would have a quorum with the one that it still reaches, and the others one
  // without it.
  for (const remove of rest.slice(0, 2)) {
    network.feed(tracker, { kind: "reconfigure", change: { remove } });
    network.run(network.now + 10);
  }
  assert.ok(network.runUntil(() => rest.includes(network.agreed(rest)!), 5_000));
  assert.equal(network.node(tracker).state.config.voters.length, 5);
  network.heal();
  assert.ok(network.runUntil(() => network.agreed() !== undefined, 5_000));
  const last = network.agreed()!;
  assert.ok(rest.includes(last));
  network.feed(last, { kind: "reconfigure", change: { remove: tracker } });
  assert.ok(agreed(network, [near, ...rest]));
  assert.ok(network.runUntil(() => network.node(tracker).state.role === "learner", 5_000));
});

test("46: no two peers win one epoch while the voter set changes under partitions and crashes", () => {
  const faults = ["reconfigure", "split", "crash", "deafen", "crashTracker"];
  for (let seed = 1; seed <= budget(200, 1_000); seed++) {
    try {
      runRandomFaults(seed, faults);
    } catch (error) {
      throw new Error(`seed ${seed}: ${(error as Error).message}`, { cause: error });
    }
  }
});
