// The ring election of Chang and Roberts. Each member passes on the highest ID that it has seen,
// and the member whose ID returns becomes the leader. A network partition can produce two leaders.

import { actor } from "troupe";
import { Member } from "./member.js";

/** Two round trips. */
const REPLY_TIMEOUT_MS = 30;

export default actor((ctx, /** @type {import("./member.js").MemberArgs} */ args) => {
  const { id } = args;
  let isParticipant = false;
  const member = new Member(ctx, args, {
    onTimeout: () => nominate(id),
    sendHeartbeat: (other) => member.to(other).tell.heartbeat(id),
  });

  /** @param {number} candidate */
  function nominate(candidate) {
    isParticipant = true;
    member.follow(null);
    void passOn(candidate);
  }

  /**
   * Skips the members that do not reply, but stops at the candidate so that no ID circles forever.
   *
   * @param {number} candidate
   */
  async function passOn(candidate) {
    for (const next of [...member.others, id]) {
      const reply = member.to(next).with({ timeout: REPLY_TIMEOUT_MS }).ask.election(candidate);
      if (await reply.then(() => true, () => next === candidate)) return;
    }
  }

  return {
    election(candidate) {
      if (candidate === id) member.follow(id);
      else if (candidate > id) nominate(candidate);
      else if (!isParticipant) nominate(id);
    },
    // The first heartbeat announces the result, in place of a second trip around the ring.
    heartbeat(leader) {
      if (member.leader === id && leader < id) return;
      isParticipant = false;
      member.follow(leader);
    },
  };
});
