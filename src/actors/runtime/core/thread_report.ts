// Reads the state of this thread's actors, without sending them any message.

import type { ActorCell } from "../../cell/actor_cell.ts";
import type { KeyListener } from "../../key_protocol/routing.ts";
import { QUEUE_READERS } from "../../job_queue.ts";
import { ACTOR_ROLES } from "../../meter.ts";
import type { ActorNode } from "../../node/node.ts";
import { NEXT_ITEM_METHOD } from "../../refs/remote_stream.ts";
import { isKeeperMethod } from "../../key_protocol/storage.ts";
import { STATUS_READERS } from "../../key_protocol/status.ts";
import { listSupervised, SUPERVISOR_READERS } from "../../supervision/child_readers.ts";
import { heapState } from "./platform.ts";
import { POOL_READERS, REPLICA_READERS } from "./pool_info.ts";
import type { LinkedHost } from "./thread_management/thread_backend.ts";
import { ThreadMeter } from "./thread_meter.ts";
import type { ActorInfo, ThreadReport } from "./wire.ts";

/**
 * @param searches if given, an observed thread adds its measurements, and lists only the notable
 * members of each group and the members that match a search
 */
export function reportThread(
  node: ActorNode,
  host: LinkedHost,
  searches?: readonly string[],
): ThreadReport {
  const { cells, measurements } = searches !== undefined && host.meter instanceof ThreadMeter
    ? host.meter.read(searches)
    : { cells: node.cells, measurements: undefined };
  const now = host.clock.now();
  return {
    info: {
      node: node.id,
      actors: cells.map((cell) => inspectCell(cell, node, now)),
      pendingAsks: node.out.asks.size,
      untimedAsks: countUntimedAsks(node),
      held: node.out.sendCredits.size,
      links: host.links,
      heapUsed: heapState().used,
    },
    supervisors: cells.flatMap((cell) => {
      const state = SUPERVISOR_READERS.get(cell)?.();
      return state === undefined ? [] : { id: cell.id, children: listSupervised(state) };
    }),
    measurements,
  };
}

function countUntimedAsks({ out }: ActorNode): Record<string, number> {
  const counts: Record<string, number> = {};
  for (const { timeout, method } of out.asks.waiting) {
    if (timeout === Infinity) counts[method] = (counts[method] ?? 0) + 1;
  }
  return counts;
}

function inspectCell(cell: ActorCell, node: ActorNode, now: number): ActorInfo {
  const { current, work, module } = cell;
  const pool = POOL_READERS.get(cell)?.();
  const replica = REPLICA_READERS.get(cell)?.();
  const role = ACTOR_ROLES.get(cell);
  const routers = node.base.routers.get(cell.id);
  const durable = STATUS_READERS.get(cell)?.();
  const queue = QUEUE_READERS.get(cell)?.();
  // The storage delivers alarms and messages in the background, and is not held up by them.
  const waitingFor = durable === undefined ? findWait(cell, node) : undefined;
  return {
    id: cell.id,
    name: cell.name,
    parent: cell.parent,
    kind: cell.kind,
    node: node.id,
    state: reportedState(cell),
    mailbox: cell.inbox.state,
    handled: work.handled,
    failed: work.failed,
    current: current && { method: current.method, sinceMs: now - work.currentSince },
    ageMs: now - cell.startedAt,
    ...(module !== undefined && { module }),
    ...(cell.key !== undefined && { keyed: cell.key.keyed }),
    ...(pool !== undefined && { pool }),
    ...(replica !== undefined && { replica }),
    ...(durable !== undefined && { durable }),
    ...(queue !== undefined && { queue }),
    ...(role !== undefined && { role }),
    ...(routers !== undefined && { keyBacklog: sumBacklogs(routers) }),
    ...(waitingFor !== undefined && { waitingFor }),
  };
}

function reportedState({ state, work }: ActorCell): ActorInfo["state"] {
  if (state === "running") return work.busy ? "busy" : "idle";
  return state === "dead" ? "stopping" : state;
}

function sumBacklogs(routers: ReadonlyMap<string, KeyListener>): Record<string, number> {
  return Object.fromEntries(
    [...routers].map(([name, router]) => [name, router.readBacklog().total]),
  );
}

/** Prefers the newest ask, because older ones often belong to a background loop. */
function findWait({ id, kind, work, key }: ActorCell, node: ActorNode): ActorInfo["waitingFor"] {
  if (kind !== "worker" || (!work.busy && key === undefined)) return undefined;
  const asks = node.out.asks.openedBy(id).filter(({ method }) =>
    work.busy || isKeeperMethod(method)
  );
  if (asks.length === 0) return undefined;
  const { to, name, method } = asks.at(-1)!;
  return {
    target: name ?? node.cell(to)?.name ?? to,
    method: isKeeperMethod(method) || method === NEXT_ITEM_METHOD ? undefined : method,
    others: asks.length - 1,
  };
}
