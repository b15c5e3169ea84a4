import assert from "node:assert/strict";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { parseScenario, runSchedule } from "../../../../src/lab.ts";
import { createCluster, type SystemEvent } from "../../../../src/mod.ts";
import { ROOT } from "../../../docs/troupe.ts";

const policy = new URL("test/p2p/peer/policy/vetoing_policy.mjs", ROOT);
const PEERS = ["peer-1", "peer-2", "peer-3", "peer-4", "peer-5"];

/** Returns the parameter `vetoes` with which every peer vetoes `candidates`. */
const byAll = (candidates: string[]) => Object.fromEntries(PEERS.map((id) => [id, candidates]));

async function start(params: Record<string, unknown>) {
  const events: SystemEvent[] = [];
  const onEvent = (event: SystemEvent) => void events.push(event);
  const options = { seed: 1, peers: 5, policy, params, onEvent };
  const cluster = await createCluster({ runtime: "simulation", ...options });
  const listEvents = (wanted: string) =>
    events.filter(({ kind }) => kind === wanted).map(({ data }) => data);
  return Object.assign(cluster, { listEvents });
}

test("no peer votes for a candidate that its supports() vetoes", async () => {
  const vetoes: Record<string, string[]> = {
    "peer-1": ["peer-1", "peer-2"],
    "peer-2": ["peer-3"],
    "peer-3": ["peer-4"],
    "peer-4": ["peer-5"],
    "peer-5": ["peer-2"],
  };
  await using cluster = await start({ vetoes });
  for (let round = 0; round < 12; round++) {
    const { tracker, epoch } = await cluster.tracker();
    if (round % 2 === 0) await cluster.faults.resign(tracker);
    else await cluster.crash(tracker, { for: 300 });
    await cluster.tracker({ above: epoch });
  }
  const votes = cluster.listEvents("election.stored").filter(({ votedFor }) => votedFor);
  assert.deepEqual(votes.filter(({ peer, votedFor }) => vetoes[peer].includes(votedFor)), []);
  const winners = cluster.listEvents("election.win").map(({ peer }) => peer);
  assert.deepEqual(new Set(winners), new Set(PEERS.slice(1)));
});

test("errors and the status name vetoes that prevent every election, until a peer wins", async () => {
  await using cluster = await start({ vetoes: byAll(PEERS), patienceMs: 8_000 });
  await assert.rejects(cluster.tracker({ timeout: 1_000 }), {
    code: "no_tracker",
    message: new RegExp(`supports\\(\\) has vetoed ${PEERS.join(", ")}`),
  });
  const peer = cluster.peer(2);
  await assert.rejects(peer.search("a"), { code: "no_tracker", message: /has vetoed peer-2/ });
  assert.match(String((await peer.status()).warnings), /no tracker.* has vetoed peer-2/);
  // Every peer has tried many times.
  assert.equal(cluster.listEvents("peer.veto").length, PEERS.length);

  const { tracker } = await cluster.tracker();
  assert.equal((await peer.status()).warnings, undefined);
  for (const id of PEERS) if (id !== tracker) await cluster.stop(id);
  await assert.rejects(cluster.tracker({ timeout: 1_000 }), { message: /^(?!.*veto)/ });
});

test("election({ win }) does not override supports()", async () => {
  await using cluster = await start({ vetoes: byAll(["peer-3"]) });
  await assert.rejects(cluster.peer(3).election({ win: true }), {
    code: "not_elected",
    message: /supports\(\) vetoed peer-3/,
  });
  assert.notEqual((await cluster.tracker()).tracker, "peer-3");
});

test("election({ win }) tries again after vetoes that expire", async () => {
  await using cluster = await start({ vetoes: byAll(["peer-3"]), patienceMs: 300 });
  await cluster.tracker();
  await cluster.peer(3).election({ win: true });
  assert.equal((await cluster.tracker()).tracker, "peer-3");
  assert.ok(cluster.listEvents("election.win").length > 2, "another peer won the first attempt");
});

test("election({ win }) elects a peer that only a minority vetoes", async () => {
  await using cluster = await start({
    vetoes: { ...byAll([]), "peer-1": ["peer-3"], "peer-2": ["peer-3"] },
  });
  await cluster.peer(4).election({ win: true });
  await cluster.peer(3).election({ win: true });
  assert.equal((await cluster.tracker()).tracker, "peer-3");
});

test("the check agreed names the vetoes", async () => {
  const { schedule } = await parseScenario("scenario: s\nuntil: 1s\nexpect: { always: [agreed] }");
  const cluster = { peers: 5, policy: fileURLToPath(policy) };
  const params = { vetoes: byAll(PEERS) };
  const { checks } = await runSchedule({ ...schedule, cluster, params }, { seed: 1, mode: "sim" });
  assert.match(
    checks.find(({ check }) => check === "agreed")!.message,
    /has vetoed peer-1, peer-2/,
  );
});
