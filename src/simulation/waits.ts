// Describes what each simulated actor is waiting for, for deadlock and timeout errors.

import type { ActorCell } from "../actors/cell/actor_cell.ts";
import type { ActorNode } from "../actors/node/node.ts";
import { labelOf } from "../actors/ids.ts";
import type { ThreadLoop } from "./thread_loop.ts";
import { REGISTRY_NAME } from "../actors/registry/mod.ts";
import { pluralize } from "../actors/util/text.ts";

/** A longer wait is probably for real I/O. Simulated operations take much less time by default. */
const SUSPICIOUS_WAIT_MS = 1_000;

/** The hint for an actor that seems to be waiting for real I/O. */
export const NOT_SIMULATED =
  "sockets, fetch and other real I/O are not simulated, so wrap such calls in ctx.real()";

/** Idle actors are listed last. */
export function describeWaits(loops: readonly ThreadLoop[]): string[] {
  const lines = loops.flatMap((loop) => describeThread(loop));
  return [...lines.filter(({ idle }) => !idle), ...lines.filter(({ idle }) => idle)]
    .map(({ text }) => text);
}

/** Returns lines that describe the pending work on `loops`. Idle actors are omitted. */
export function describeUnfinished(loops: readonly ThreadLoop[]): string[] {
  return loops.flatMap((loop) => describeThread(loop)).filter(({ idle }) => !idle)
    .map(({ text }) => text);
}

interface WaitLine {
  readonly idle: boolean;
  readonly text: string;
}

function describeThread(loop: ThreadLoop): WaitLine[] {
  const { threadName, pausedSince, actors } = loop;
  const lines: WaitLine[] = [];
  if (pausedSince !== undefined) {
    lines.push({ idle: false, text: `${threadName} has been blocked since ${pausedSince} ms` });
  }
  if (actors === undefined) {
    return [...lines, { idle: false, text: `thread ${threadName} has not started` }];
  }
  for (const cell of actors.cells) lines.push(...describeCell(cell, actors));
  return lines;
}

function describeCell(cell: ActorCell, node: ActorNode): WaitLine[] {
  const who = cell.label;
  const queued = cell.inbox.state.size === 0
    ? ""
    : `; ${pluralize(cell.inbox.state.size, "message")} queued`;
  const asks = [...node.out.asks.waiting].filter(({ by }) => by === cell.id);
  if (asks.length > 0) {
    return asks.map(({ to, name, method }) => ({
      idle: false,
      text: `${who} is waiting for the reply to "${method}" from ${labelOf(to, name)}${queued}`,
    }));
  }
  if (cell.state === "starting") return [{ idle: false, text: `${who} has not started${queued}` }];
  if (!cell.work.busy) return [{ idle: true, text: `${who} is waiting for a message` }];
  const method = cell.current?.method;
  const ms = node.host.clock.now() - cell.work.currentSince;
  const unnamed = cell.chain === undefined ? "an interleaving method" : "a callback";
  const where = method === undefined ? unnamed : `"${method}"`;
  const why = ms < SUSPICIOUS_WAIT_MS || cell.timers.sleeping ? "" : ` (${NOT_SIMULATED})`;
  const held = queued === "" || method === undefined ? "" : ` because ${where} is not interleaving`;
  const text = `${who} has been waiting in ${where} for ${Math.round(ms)} ms${why}${queued}${held}`;
  return [{ idle: false, text }];
}

/**
 * Returns whether a graceful shutdown would have no observable effect: all actors are idle, and
 * none has a monitor or cleanup code. Skipping the shutdown saves a third of the time of a small
 * run.
 */
export function canSkipShutdown(loops: readonly ThreadLoop[]): boolean {
  return loops.every(({ threadName, actors, pausedSince }) => {
    if (actors === undefined || pausedSince !== undefined) return false;
    const watched = threadName !== "main" && threadName !== REGISTRY_NAME &&
      actors.monitoring.watches > 0;
    return !watched && actors.cells.every(isIdle);
  });
}

function isIdle(
  { kind, name, work, inbox, state, hasExitHandlers: actsAtEnd }: ActorCell,
): boolean {
  // The shutdown of supervisors and the registry has no observable effect.
  if (kind === "supervisor" || name === REGISTRY_NAME) return true;
  return state === "running" && !work.busy && inbox.state.size === 0 && !actsAtEnd;
}
