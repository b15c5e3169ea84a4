import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { setImmediate } from "node:timers/promises";
import { DiskError } from "../../../src/actors/mod.ts";
import type { Effect } from "../../../src/distributed/election/mod.ts";
import { message, RECORD, ScriptedVoter } from "./scripted_voter.ts";

const GRANT = message("VOTE_R", { granted: true });
const VOTED = { ...RECORD, epoch: 1, votedFor: "b#2", incarnation: 3 };
const DISK_FULL = new DiskError("ENOSPC", "write", "election");
const TIMER: Effect = { kind: "timer", at: 1_000, generation: 1 };

function persistVote(write: number): Effect {
  const record = { ...VOTED, epoch: write };
  return { kind: "persist", write, record, then: [{ to: "b#2", message: GRANT }] };
}

describe("a Voter that writes its votes", () => {
  it("resumes from its record, with a new incarnation and random stream", async () => {
    const host = await ScriptedVoter.boot({ disk: { kind: "ok", record: VOTED } });
    assert.deepEqual(host.voter.view.votes, [{ epoch: 1, candidate: "b" }]);
    assert.deepEqual([host.voter.incarnation, host.randomStream], [4, "election 4"]);
    assert.ok(host.isFileOpen);
  });

  it("sends a vote only after it is on disk", async () => {
    const host = await ScriptedVoter.boot();
    host.step({}, persistVote(1));
    await setImmediate();
    assert.deepEqual([host.sent, host.inputs], [[], []]);
    await host.finishWrite();
    assert.deepEqual(host.sent, [["b", "a", GRANT, "m1"]]);
    assert.deepEqual(host.inputs, [{ kind: "persisted", write: 1, incarnation: 3 }]);
    const data = { peer: "a", epoch: 1, votedFor: "b#2", cause: "m1" };
    assert.deepEqual(host.emitted, [{ kind: "election.stored", data }]);
  });

  it("never sends a vote whose write failed", async () => {
    const host = await ScriptedVoter.boot();
    host.step({}, persistVote(1));
    await host.finishWrite(new Error("gone"));
    assert.deepEqual([host.sent, host.voter.disk], [[], { error: "gone" }]);
    assert.deepEqual(host.inputs, [{
      kind: "persist_failed",
      write: 1,
      incarnation: 3,
      why: "gone",
    }]);
  });

  it("writes one record at a time and in order, and starts at once if the disk is idle", async () => {
    const host = await ScriptedVoter.boot();
    for (const writes of [[1, 2, 3], [4, 5]]) {
      host.step({}, ...writes.map(persistVote));
      for (const write of writes) {
        assert.deepEqual(host.writes.map(({ record }) => record.epoch), [write]);
        await host.finishWrite();
      }
    }
  });

  it("reports a failing disk once, and then its recovery", async () => {
    const host = await ScriptedVoter.boot();
    host.step({}, ...[1, 2, 3].map(persistVote));
    for (const error of [DISK_FULL, DISK_FULL, undefined]) await host.finishWrite(error);
    assert.deepEqual(host.listEvents("election.disk"), [
      { peer: "a", error: "ENOSPC" },
      { peer: "a" },
    ]);
  });

  it("reports a vote that outlasts the election timeout, until another vote is fast", async () => {
    const host = await ScriptedVoter.boot();
    host.step({ voteWrite: 1, votedAt: 10 }, persistVote(1), persistVote(2), TIMER);
    for (const [now, problem] of [[160, undefined], [161, { ms: 151 }]] as const) {
      host.now = now;
      host.timer!.fire();
      assert.deepEqual(host.voter.disk, problem);
    }
    host.now = 210;
    await host.finishWrite();
    host.step({ durable: 1 });
    host.now = 300;
    host.timer!.fire();
    await host.finishWrite();
    assert.deepEqual(host.voter.disk, { ms: 200 });
    host.step({ voteWrite: 3, votedAt: 300 }, persistVote(3));
    await host.finishWrite();
    assert.equal(host.voter.disk, undefined);
  });

  for (const isGraceful of [true, false]) {
    it(`finishes its writes and cancels other work in stop(${isGraceful})`, async () => {
      const host = await ScriptedVoter.boot();
      const change = host.voter.reconfigure({ add: "d" });
      host.step({}, persistVote(1), TIMER);
      const stopped = host.voter.stop(isGraceful);
      await assert.rejects(change, { code: "electorate" });
      assert.deepEqual(host.inputs, isGraceful ? [{ kind: "stop" }] : []);
      assert.deepEqual([host.timer, host.isFileOpen], [undefined, true]);
      await Promise.all([host.finishWrite(), stopped]);
      assert.equal(host.isFileOpen, false);
    });
  }

  it("settles force() with the result of the write, and requires a higher epoch", async () => {
    const host = await ScriptedVoter.boot();
    const voters = ["a"];
    await assert.rejects(host.voter.force(0, voters), /epoch is 0, .*greater than 0/);
    const failed = assert.rejects(host.voter.force(1, voters), DISK_FULL);
    await Promise.all([failed, host.finishWrite(DISK_FULL)]);

    const config = { ...RECORD.config, voters };
    host.script({ config });
    const forced = host.voter.force(2, voters, "g2");
    assert.deepEqual(host.writes[0].record, { ...RECORD, epoch: 2, config });
    await Promise.all([forced, host.finishWrite()]);
    assert.deepEqual(host.inputs, [
      { kind: "force", epoch: 1, voters },
      { kind: "force", epoch: 2, voters, generation: "g2" },
    ]);
  });

  it("stores one new voter ID after it has lost its record, and then boots again", async () => {
    const host = await ScriptedVoter.boot({ disk: { kind: "missing" } });
    assert.deepEqual([host.voter.incarnation, host.isFileOpen], [0, false]);
    const config = { ...RECORD.config, version: 7 };
    host.step({ lost: true, config }, TIMER);
    assert.deepEqual(host.voter.report, { voter: "a", lost: true, epoch: 0, config });

    const renewals = Promise.all([host.voter.renew(), host.voter.renew()]);
    assert.deepEqual([host.writes.map(({ voter }) => voter), host.inputs], [["a#0"], []]);
    await host.finishWrite();
    assert.deepEqual(await renewals, ["a#0", "a#0"]);
    const disk = { kind: "ok", record: { ...RECORD, config } };
    assert.deepEqual(host.inputs[0], { kind: "boot", disk });
    assert.deepEqual([host.voter.report.voter, host.timer], ["a#0", undefined]);
    await assert.rejects(host.voter.renew(), { code: "not_lost" });
  });
});
