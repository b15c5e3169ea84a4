// The bully algorithm. A member challenges all members with a higher ID, and becomes the leader if
// none of them answers. A network partition can produce two leaders.

import { actor } from "troupe";
import { Member } from "./member.js";

/** Two round trips. */
const ANSWER_TIMEOUT_MS = 30;

export default actor((ctx, /** @type {import("./member.js").MemberArgs} */ args) => {
  const { id } = args;
  let isElecting = false;
  /** @type {Disposable | undefined} */
  let victory;
  const member = new Member(ctx, args, {
    onTimeout: challenge,
    sendHeartbeat: (other) => member.to(other).tell.heartbeat(id),
  });

  function challenge() {
    isElecting = true;
    member.follow(null);
    for (const other of member.others) if (other > id) member.to(other).tell.election(id);
    victory?.[Symbol.dispose]();
    victory = ctx.after(ANSWER_TIMEOUT_MS, () => member.follow(id));
  }

  return {
    election(challenger) {
      member.to(challenger).tell.answer();
      if (!isElecting) challenge();
    },
    answer() {
      victory?.[Symbol.dispose]();
    },
    // The first heartbeat serves as the algorithm's coordinator message.
    heartbeat(leader) {
      if (leader > id) {
        isElecting = false;
        victory?.[Symbol.dispose]();
        member.follow(leader);
      } else if (!isElecting) challenge();
    },
  };
});
