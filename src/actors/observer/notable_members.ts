// Decides which members of a group the tree shows while the group is collapsed.

import { HOT_MESSAGES, STUCK_MS } from "../runtime/core/usage.ts";
import type { ActorRow } from "./protocol.ts";

const MAX_NOTABLE_MEMBERS = 5;
/** Shorter queues are normal in a healthy system. */
const NOTABLE_QUEUE_LENGTH = 10;
/** A member is a hot spot if it has worked for `HOT_MS`, and `HOT_FACTOR` times the group's mean. */
const [HOT_MS, HOT_FACTOR] = [1_000, 10];
/** A hot key has handled at least this fraction of its group's messages. */
const HOT_SHARE = 0.2;

/**
 * Returns a key's fraction of the messages of the group `above`, if the key is hot. Such a key need
 * not be busy or have a queue, because its calls wait for their commit outside the mailbox.
 */
export function measureHotShare(row: ActorRow, above: ActorRow | undefined): number | undefined {
  if (!row.keyed || above?.group === undefined || row.handled < HOT_MESSAGES) return undefined;
  const share = row.handled / above.handled;
  const othersMean = (1 - share) / (above.group.running + above.group.exited - 1);
  return share >= Math.max(HOT_SHARE, HOT_FACTOR * othersMean) ? share : undefined;
}

/** Returns the first few members of each group that have a backlog, are stuck or are hot spots. */
export function findNotableMembers(rows: readonly ActorRow[]): Set<ActorRow> {
  const notable = new Set<ActorRow>();
  const groupsByDepth: { readonly hotMs: number; room: number }[] = [];
  for (const row of rows) {
    const { group, depth, isMember, queued, busyMs, state, current } = row;
    const blockedMs = (state === "unresponsive" ? current?.sinceMs : undefined) ?? row.blockedMs ??
      0;
    if (group !== undefined) {
      const hotMs = Math.max(HOT_MS, HOT_FACTOR * busyMs / (group.running + group.exited));
      groupsByDepth[depth] = { hotMs, room: MAX_NOTABLE_MEMBERS };
    }
    if (row.hotShare !== undefined) notable.add(row);
    const above = isMember ? groupsByDepth[depth - 1] : undefined;
    if (above === undefined || above.room === 0) continue;
    if (queued >= NOTABLE_QUEUE_LENGTH || blockedMs >= STUCK_MS || busyMs >= above.hotMs) {
      notable.add(row);
      above.room--;
    }
  }
  return notable;
}
