import assert from "node:assert/strict";
import { test } from "node:test";
import { describeQuorum } from "../../../src/web/page/history/state_caption.ts";
import { listActiveFaults } from "../../../src/web/page/history/active_faults.ts";
import { buildSteps, describePaused } from "../../../src/web/page/history/steps.ts";
import { costly } from "../../support/costly.ts";
import { assertCaptionsHold, formatStep, simulate } from "./caption_claims.ts";

/** Returns the captions of a scenario, one per line, after checking them against the trace. */
async function narrate(scenario: string, seed = "1"): Promise<string> {
  const run = await simulate({ text: `scenario: x\n${scenario}`, seed });
  assertCaptionsHold(run, scenario);
  return buildSteps(run).map(formatStep).join("\n");
}

costly.test("the captions explain a lost majority and the restart that ends it", async () => {
  const text = await narrate(
    "faults: [{ at: 50ms, do: crash, who: [peer-3, peer-4, peer-5] }]\nuntil: 1100ms",
  );
  assert.match(
    text,
    /^No majority.*needs 3 of 5 votes, but can get at most 2\.\nA majority is available again\. The supervisor has restarted peer-\d[^]*wins epoch 2/m,
  );
});

costly.test("the captions credit the supervisor only for its own restarts", async () => {
  const crash = (more: string) =>
    narrate(
      `cluster: { peers: 3 }\nfaults: [{ at: 10ms, do: crash, who: peer-2${more} }]\nuntil: 700ms`,
    );
  assert.match(await crash(""), /The supervisor restarts peer-2\./);
  assert.doesNotMatch(await crash(", for: 100ms"), /supervisor/);
});

costly.test("the captions blame a timeout only if a timeout started the election", async () => {
  const elect = (fault: string) => narrate(`faults: [{ at: 50ms, do: ${fault} }]\nuntil: 300ms`);
  assert.match(await elect("crash, who: tracker"), /starts an election\. It received no heartbeat/);
  const forced = await elect("campaign, who: peer-1");
  assert.match(forced, /starts an election/);
  assert.doesNotMatch(forced, /timeout/);
});

costly.test("the captions report two trackers, and promise no safety without a majority quorum", async () => {
  const text = await narrate(`cluster: { peers: 3, quorum: 1, unsafe: true }
faults: [{ at: 50ms, do: partition, who: tracker, for: 600ms }]
until: 700ms`);
  assert.match(text, /More than one side has a quorum[^]*Two trackers at once!/);
  assert.doesNotMatch(text, /no other candidate/);
});

costly.test("a note fills its placeholders from the trace, and keeps unknown ones", async () => {
  const scenario = `faults: [{ at: 50ms, do: crash, who: tracker }]
notes: [{ when: { event: win, nth: 2 }, say: "{previous} has crashed. {peer} wins epoch {epoch}." }]
until: 300ms`;
  assert.notEqual(await narrate(scenario, "1"), await narrate(scenario, "2"));
  const text = 'scenario: x\nnotes: [{ at: 1ms, say: "{peer} {constructor}" }]\nuntil: 10ms';
  assert.equal(
    buildSteps(await simulate({ text, seed: "1" }))[0]?.headline,
    "{peer} {constructor}",
  );
});

costly.test("notes that spell out a peer name are shown only for the scenario's own seed", async () => {
  const scenario = "notes: [{ at: 1ms, say: Watch peer-1. }]\nuntil: 10ms\nruns: { seed: 7 }";
  assert.equal(await narrate(scenario, "7"), "Watch peer-1.");
  assert.equal(await narrate(scenario, "1"), "");
});

costly.test("a paused picture does not report a win that has yet to happen", async () => {
  const text = "scenario: x\nfaults: [{ at: 50ms, do: crash, who: tracker }]\nuntil: 400ms";
  const run = await simulate({ text, seed: "1" });
  const step = buildSteps(run).find((step) => /wins epoch/.test(formatStep(step)))!;
  assert.match(describePaused(run.history, step, step.from).headline, /^Next: /);
  assert.equal(describePaused(run.history, step, step.t), step);
});

costly.test("the page names full disks as the reason why no election can succeed", async () => {
  const text = `scenario: x
cluster: { peers: 3 }
faults:
  - { at: 10ms, do: disk, who: all, fault: full, for: 900ms }
  - { at: 10ms, do: disk, who: peer-1, fault: slow, by: 1ms }
  - { at: 20ms, do: resign, who: tracker }
until: 3s`;
  const run = await simulate({ text, seed: "1" });
  assert.match(describeQuorum(run, 900), /can get at most [01]\. peer-.* cannot write a vote/);
  assert.equal(describeQuorum(run, 2_900), "A candidate needs 2 of 3 votes.");
  const labels = listActiveFaults(run.history, 900).map(({ label }) => label);
  assert.deepEqual(labels, ["full disk", "slow disk"]);
});

test("playback stops at a caption for a message that the user drops", async () => {
  const fault =
    "{ at: 5ms, do: link, who: peer-1, to: peer-2, block: true, for: 0.25ms, id: hand-1 }";
  const run = await simulate({ text: `scenario: x\nfaults: [${fault}]\nuntil: 20ms`, seed: "1" });
  assert.deepEqual(buildSteps(run).filter(({ waits }) => waits).map(formatStep), [
    "A message is dropped. peer-1 sent it to peer-2.",
  ]);
});
