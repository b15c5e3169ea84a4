// Two-phase commit of one transaction, with four messages for each participant: prepare, vote,
// decide and ack. With `params.bug`, the coordinator does not save that the vote has begun.

import assert from "node:assert/strict";
import { actor, child, fromModule, supervisor } from "troupe";
import { constant } from "troupe/testing";

/** The time after which the coordinator aborts a vote, or repeats its decision. */
const TIMEOUT_MS = 500;

const listNames = (count) => Array.from({ length: count }, (_, i) => `p${i + 1}`);

export const coordinator = actor(async (ctx, { names, folder, bug }) => {
  const log = await ctx.store(`${folder}/coordinator.json`, "idle");
  let state = log.value;
  const [votes, acks] = [new Set(), new Set()];

  async function decide(decision) {
    state = decision;
    await log.set(decision);
    announce();
  }

  function announce() {
    const waiting = names.filter((name) => !acks.has(name));
    for (const name of waiting) ctx.registry.via(name).tell.decide(state);
    if (waiting.length > 0) ctx.after(TIMEOUT_MS, announce);
  }

  // After a crash, abort an unfinished vote or repeat the decision.
  if (state !== "idle") await decide(state === "voting" ? "abort" : state);

  return {
    async start() {
      if (state !== "idle") return;
      state = "voting";
      if (!bug) await log.set(state);
      for (const name of names) ctx.registry.via(name).tell.prepare();
      ctx.after(TIMEOUT_MS, () => state === "voting" && decide("abort"));
    },
    async vote(name) {
      votes.add(name);
      if (state !== "voting" || votes.size < names.length) return;
      ctx.emit("all-voted", {});
      await decide("commit");
    },
    ack: (name) => void acks.add(name),
  };
});

export const participant = actor(async (ctx, { name, folder }) => {
  const log = await ctx.store(`${folder}/${name}.json`, "idle");
  return {
    async prepare() {
      if (log.value !== "idle") return;
      await log.set("prepared");
      ctx.emit("prepared", {});
      ctx.registry.via("coordinator").tell.vote(name);
    },
    async decide(decision) {
      await log.set(decision);
      ctx.registry.via("coordinator").tell.ack(name);
    },
    state: () => log.value,
  };
});

export function root({ params, folder }) {
  const names = listNames(params.participants);
  const members = [...names, "coordinator"].map((name) => {
    const start = fromModule(new URL(import.meta.url), names.includes(name) ? "participant" : name);
    const args = { name, names, folder, bug: params.bug };
    return child({ id: name, name, start, args, placement: "thread" });
  });
  return supervisor({ intensity: 100 }, members);
}

export const options = { latency: constant(50) };

export const work = (run) => run.registry.via("coordinator").tell.start();

const readStates = ({ registry, params }) =>
  Promise.all(listNames(params.participants).map((name) => registry.via(name).ask.state()));

export const checks = {
  async atomic(run) {
    const states = await readStates(run);
    assert.ok(!states.includes("commit") || !states.includes("abort"), `the states are ${states}`);
  },
  async unblocked(run) {
    assert.ok(!(await readStates(run)).includes("prepared"), "a participant is still prepared");
  },
};
