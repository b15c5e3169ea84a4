// Raft's leader election, without a log or pre-votes. A candidate needs the votes of a majority.
// A member votes only when it enters a new term, so it votes at most once per term.

import { actor } from "troupe";
import { Member } from "./member.js";

export default actor(async (ctx, /** @type {import("./member.js").MemberArgs} */ args) => {
  const { id, nodes, folder } = args;
  const currentTerm = await ctx.store(`${folder}/term-${id}.json`, 0);
  const votes = new Set();
  const member = new Member(ctx, args, {
    onTimeout: campaign,
    sendHeartbeat: (other) => member.to(other).tell.heartbeat(currentTerm.value, id),
  });

  async function campaign() {
    const term = currentTerm.value + 1;
    member.follow(null);
    await currentTerm.set(term);
    votes.clear();
    for (const other of member.others) member.to(other).tell.requestVote(term, id);
    countVote(id);
  }

  /** @param {number} voter */
  function countVote(voter) {
    votes.add(voter);
    if (member.leader === null && votes.size > nodes / 2) member.follow(id);
  }

  return {
    async requestVote(term, candidate) {
      if (term <= currentTerm.value) return;
      member.follow(null);
      await currentTerm.set(term);
      member.to(candidate).tell.vote(term, id);
    },
    vote(term, voter) {
      if (term === currentTerm.value) countVote(voter);
    },
    async heartbeat(term, leader) {
      if (term < currentTerm.value) return;
      member.follow(leader);
      if (term > currentTerm.value) await currentTerm.set(term);
    },
  };
});
