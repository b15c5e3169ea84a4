// The guarantees of docs/reference/semantics.md, as checks of a history. Each check yields its violations.

import type { History } from "./history.ts";
import type { Recorded } from "./journal.ts";
import type { Program } from "./program.ts";

export type Guarantee = (history: History, program: Program) => Iterable<string>;

/** These guarantees hold at every moment. */
export const SAFETY: readonly Guarantee[] = [
  actorsSeeNoViolation,
  deliveryIsAtMostOnce,
  messagesKeepTheirOrder,
  tellsPrecedeTheExitNotification,
  errorsStateTheDelivery,
  killsSkipTheCleanup,
];

/** These guarantees hold after enough time has passed. */
export const LIVENESS: readonly Guarantee[] = [
  tellsArriveOrBecomeDeadLetters,
  callsSettle,
  asksByNameWaitForRestarts,
  timersAndEventsArrive,
  monitorsMatchExits,
  linksSpreadCrashes,
  crashesAreReported,
  exitsFinish,
  membersAreRestarted,
];

function describe({ actor, action: { kind, id, target } }: Recorded<"acted">): string {
  return `${kind} ${id} from ${actor} to "${target}"`;
}

function countOutcomes(history: History, id: number): number {
  return history.all("handled", { id }).length + history.all("dead letter", { id }).length;
}

/** A thread that is terminated from outside cannot send its last messages and events. */
function wasTerminated(history: History, actor: string): boolean {
  return history.threadExitOf(actor)?.reason === "killed";
}

function actorsSeeNoViolation(history: History): Iterable<string> {
  return history.all("violation").map(({ text }) => text);
}

function* deliveryIsAtMostOnce(history: History): Iterable<string> {
  for (const acted of history.all("acted")) {
    const { id } = acted.action;
    // A thread that has been declared dead can still begin a tell that is reported as lost.
    const mayHaveRun = history.all("dead letter", { id, why: "lost" }).length > 0 &&
      history.all("handled", { id }).length > 0;
    if (countOutcomes(history, id) > (mayHaveRun ? 2 : 1)) {
      yield `${describe(acted)} was duplicated`;
    }
  }
}

function* messagesKeepTheirOrder(history: History): Iterable<string> {
  const latestByRoute = new Map<string, Recorded<"handled">>();
  for (const sent of history.actions("tell", "ask", "hasty ask")) {
    const handled = history.first("handled", { id: sent.action.id });
    if (handled === undefined) continue;
    // A call through a ref may overtake a call by name.
    const route = `${sent.actor} ${handled.actor} ${sent.action.isByName}`;
    const previous = latestByRoute.get(route);
    if (previous?.position > handled.position) yield `${describe(sent)} overtook ${previous.id}`;
    latestByRoute.set(route, handled);
  }
}

function* tellsPrecedeTheExitNotification(history: History): Iterable<string> {
  const tells = history.actions("tell");
  for (const monitor of history.actions("monitor")) {
    const fired = history.first("handled", { id: monitor.action.id });
    if (fired === undefined) continue;
    for (const tell of tells.filter(({ actor }) => actor === monitor.target)) {
      const handled = history.first("handled", { id: tell.action.id, actor: monitor.actor });
      if (handled?.position > fired.position) {
        yield `${describe(monitor)} fired before ${describe(tell)} arrived`;
      }
    }
  }
}

function* errorsStateTheDelivery(history: History): Iterable<string> {
  for (const ask of history.actions("ask", "hasty ask")) {
    const { id } = ask.action;
    const wrong = history.first("handled", { id }) === undefined ? "yes" : "no";
    if (history.first("settled", { id, delivered: wrong })) {
      yield `${describe(ask)} wrongly reported delivered: "${wrong}"`;
    }
  }
}

function* killsSkipTheCleanup(history: History): Iterable<string> {
  for (const kill of history.all("ending", { ending: "system.kill" })) {
    // Another exit in the same round could have begun the cleanup before the kill.
    const round = history.roundOf(kill);
    if (history.all("ending").filter((each) => history.roundOf(each) === round).length > 1) {
      continue;
    }
    for (const { actor } of [kill, ...history.all("starting", { parent: kill.actor })]) {
      if (history.first("cleanup", { actor })) {
        yield `${actor} ran onTerminate although ${kill.actor} was killed`;
      }
    }
  }
}

function* tellsArriveOrBecomeDeadLetters(history: History): Iterable<string> {
  for (const tell of history.actions("tell")) {
    if (countOutcomes(history, tell.action.id) > 0 || wasTerminated(history, tell.actor)) continue;
    const isLostWithReceiver = history.all("starting", { name: tell.action.target })
      .map(({ actor }) => history.threadExitOf(actor))
      .some((exit) => exit !== undefined && history.roundOf(exit) === history.roundOf(tell));
    if (!isLostWithReceiver) yield `${describe(tell)} was lost without a dead letter`;
  }
}

function* callsSettle(history: History): Iterable<string> {
  for (const call of history.actions("ask", "hasty ask", "stream")) {
    if (history.first("settled", { id: call.action.id })) continue;
    if (history.isRunning(call.actor)) yield `${describe(call)} did not settle`;
  }
}

function* asksByNameWaitForRestarts(history: History): Iterable<string> {
  for (const ask of history.actions("ask")) {
    const { id, isByName } = ask.action;
    if (!isByName || !history.isRunning(ask.actor)) continue;
    if (history.first("settled", { id, delivered: "no" })) yield `${describe(ask)} did not wait`;
  }
}

function* timersAndEventsArrive(history: History): Iterable<string> {
  for (const { actor, action: { kind, id } } of history.actions("timer", "emit")) {
    const isDue = kind === "timer" ? history.isRunning(actor) : !wasTerminated(history, actor);
    if (isDue && !history.first("handled", { id })) yield `${kind} ${id} of ${actor} was lost`;
  }
}

function* monitorsMatchExits(history: History): Iterable<string> {
  for (const monitor of history.actions("monitor")) {
    const hasFired = history.first("handled", { id: monitor.action.id }) !== undefined;
    if (history.isRunning(monitor.target)) {
      if (hasFired) yield `${describe(monitor)} fired without an exit`;
    } else if (!hasFired && history.isRunning(monitor.actor)) {
      yield `${describe(monitor)} did not fire`;
    }
  }
}

function* linksSpreadCrashes(history: History, { members }: Program): Iterable<string> {
  for (const link of history.actions("link")) {
    const { name } = history.first("starting", { actor: link.actor });
    if (members.find((member) => member.name === name).trapsExits) continue;
    const reason = history.exitOf(link.target)?.reason ?? "normal";
    if (reason !== "normal" && history.isRunning(link.actor)) {
      yield `${describe(link)} did not spread the exit reason ${reason}`;
    }
  }
}

function* crashesAreReported(history: History): Iterable<string> {
  for (const { actor } of history.all("cleanup", { hasCrashed: true })) {
    const count = history.all("crash reported", { actor }).length;
    if (count !== 1) yield `the crash of ${actor} was reported ${count} times`;
  }
}

function* exitsFinish(history: History): Iterable<string> {
  for (const { actor } of [...history.all("ending"), ...history.all("cleanup")]) {
    if (history.isRunning(actor)) yield `${actor} did not finish its exit`;
  }
  for (const { actor, parent } of history.all("starting")) {
    if (parent !== undefined && !history.isRunning(parent) && history.isRunning(actor)) {
      yield `${actor} outlived its parent ${parent}`;
    }
  }
}

function* membersAreRestarted(history: History, { members }: Program): Iterable<string> {
  for (const { name } of members) {
    const running = history.all("starting", { name })
      .filter(({ actor }) => history.first("started", { actor }) && history.isRunning(actor));
    if (running.length !== 1) yield `"${name}" has ${running.length} running actors`;
  }
}
