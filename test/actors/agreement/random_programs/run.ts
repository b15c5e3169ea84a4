// Runs a random program in one runtime, and checks the guarantees after each round.

import type { ActorSystem, AnyRef } from "../../../../src/actor.ts";
import { patient, type Runtime, startSimulation, startThreads } from "../runtimes.ts";
import { type Guarantee, LIVENESS, SAFETY } from "./guarantees.ts";
import { History } from "./history.ts";
import { HUB, HUB_NAME } from "./hub.ts";
import { Journal } from "./journal.ts";
import { BLOCK_MS, blockThread, METHOD_PREFIX } from "./performer.ts";
import {
  generateProgram,
  type Member,
  type Program,
  type Restart,
  type Round,
  type Script,
} from "./program.ts";
import { defineTree } from "./tree.ts";

const OPTIONS = { threads: { shared: { size: 1 } }, faults: true };

const POLL_INTERVAL_MS = 200;
const CLIENT_INTERVAL_MS = 50;
/** Only a failing run waits this long. */
const LIVENESS_TIMEOUT_MS = 60_000;

interface Run extends Runtime {
  readonly program: Program;
  readonly journal: Journal;
  readonly isSimulated: boolean;
}

/** Rejects with the violations, the members and the journal if a guarantee is broken. */
export async function runProgram(seed: number, where: "threads" | "simulation"): Promise<void> {
  const program = generateProgram(seed);
  const journal = new Journal();
  const isSimulated = where === "simulation";
  await using runtime =
    await (isSimulated ? startSimulation(OPTIONS, seed) : startThreads(OPTIONS));
  const run: Run = { ...runtime, program, journal, isSimulated };
  recordEvents(runtime.system, journal);
  try {
    const hubOptions = { name: HUB_NAME, placement: program.hub.placement, startTimeout: Infinity };
    await runtime.system.spawn(HUB, undefined, hubOptions);
    const tree = defineTree({ program, memory: journal.memory, isSimulated });
    await runtime.system.spawn(tree, undefined, { startTimeout: Infinity });
    for (const [index, round] of program.rounds.entries()) {
      await playRound(run, round);
      await playRestart(run, program.restarts[index]);
    }
    await playRestartBehindHub(run);
    await shutDown(run);
  } catch (error) {
    const details = [
      program.strategy,
      program.nested,
      program.hub,
      ...program.lastAsks,
      ...program.restarts,
      ...program.members,
      ...journal.read(),
    ]
      .map((each) => JSON.stringify(each)).join("\n");
    throw new Error(`Seed ${seed} (${where}): ${error.message}\n${details}`, { cause: error });
  }
}

function recordEvents(system: ActorSystem, journal: Journal): void {
  system.on(
    "performed",
    ({ actor, data }) => journal.write({ kind: "handled", actor, id: data.id }),
  );
  system.on("actor.crashed", ({ actor }) => journal.write({ kind: "crash reported", actor }));
  system.on("actor.exited", ({ actor, data }) => {
    journal.write({ kind: "exited", actor, reason: data.reason.kind });
  });
  system.on("node.down", ({ node, data }) => {
    journal.write({ kind: "thread exited", node, reason: data.reason.kind });
  });
  system.on("deadletter", ({ data: { method, why } }) => {
    if (!method.startsWith(METHOD_PREFIX)) return;
    journal.write({ kind: "dead letter", id: Number(method.slice(METHOD_PREFIX.length)), why });
  });
}

async function playRound(run: Run, round: Round): Promise<void> {
  const { system, isSimulated } = run;
  const refs: Record<string, AnyRef> = {};
  for (const { name } of run.program.members) {
    refs[name] = await patient(system.registry.via(name)).ask.identify();
  }
  run.journal.write({ kind: "round" });
  for (const name of round.blockedMembers) {
    if (isSimulated) system.faults.pause(name).after(BLOCK_MS);
    else refs[name].tell.block();
  }
  const scripts = round.scripts.map((script) => playScript(system, script, refs));
  if (round.blocksMainThread && !isSimulated) {
    // The scripts must leave this thread first.
    await run.sleep(1);
    blockThread();
  }
  await Promise.all(scripts);
  await waitForGuarantees(run);
}

async function playScript(
  system: ActorSystem,
  script: Script,
  refs: Record<string, AnyRef>,
): Promise<void> {
  const ref = refs[script.member];
  // The ask fails if the actor exits, which the journal records.
  await ref.with({ timeout: LIVENESS_TIMEOUT_MS }).ask.perform(script, refs).catch(() => {});
  if (script.ending === "system.stop") await system.stop(ref);
  if (script.ending === "system.kill") await system.kill(ref);
}

/** Restarts the target, and repeats `call` until the restart is over. */
async function restartWhile(
  run: Run,
  { target, by }: Restart,
  call: () => Promise<void>,
): Promise<void> {
  const { system } = run;
  const ref = await system.registry.whereis(target);
  const restart = by === "system.stop"
    ? system.stop(ref, { timeout: Infinity })
    : system.faults.restart(target);
  let isOver = false;
  const repeat = async (): Promise<void> => {
    while (!isOver) await call();
  };
  await Promise.all([
    restart.then(() => waitForGuarantees(run)).finally(() => isOver = true),
    repeat(),
  ]);
}

/** Calls every member by name throughout the restart. Each call must be answered. */
function playRestart(run: Run, restart: Restart): Promise<void> {
  return restartWhile(run, restart, async () => {
    await run.sleep(POLL_INTERVAL_MS);
    await Promise.all(run.program.members.map(({ name }) => identify(run.system, name)));
  });
}

/** Clients call the nested members through the hub. Neither they nor the restart may time out. */
async function playRestartBehindHub(run: Run): Promise<void> {
  const { system, program: { members, nested, hub } } = run;
  const targets = members.slice(-nested.size);
  const { ask } = system.registry.via(HUB_NAME).with({ timeout: LIVENESS_TIMEOUT_MS });
  const checkCleanups = await expectCleanups(run, targets);
  await restartWhile(run, hub.restart, async () => {
    await run.sleep(CLIENT_INTERVAL_MS);
    for (const outcome of await Promise.all(targets.map(({ name }) => ask.forward(name)))) {
      if (outcome !== "answered" && outcome !== "noproc") {
        throw new Error(`a call of the hub failed with ${outcome}`);
      }
    }
  });
  checkCleanups();
}

/** Returns a check that the current actors of `members` have finished a graceful cleanup. */
async function expectCleanups(run: Run, members: readonly Member[]): Promise<() => void> {
  // A busy machine can exceed the short `shutdown` time of a member whose cleanup can hang.
  const checked = members
    .filter(({ cleanup }) => cleanup !== "none" && (run.isSimulated || cleanup !== "hangs"));
  const refs = await Promise.all(checked.map(({ name }) => identify(run.system, name)));
  return () => {
    const history = new History(run.journal.read());
    for (const { id: actor } of refs) {
      if (history.first("cleaned", { actor, reason: "shutdown" })) continue;
      throw new Error(`${actor} did not finish a cleanup with the reason shutdown`);
    }
  };
}

/** A call that was in transit to an exiting thread may have run, so troupe cannot repeat it. */
function identify(system: ActorSystem, name: string): Promise<AnyRef> {
  return patient(system.registry.via(name)).ask.identify()
    .catch((error) => error.delivered === "maybe" ? identify(system, name) : Promise.reject(error));
}

async function shutDown(run: Run): Promise<void> {
  const { system, program: { members, lastTells, lastAsks }, journal, isSimulated } = run;
  const checkCleanups = await expectCleanups(run, members);
  let reported = 0;
  system.on("tell.undelivered", ({ data }) => reported = data.count);
  for (const { name } of members) await identify(system, name);
  for (const { name } of members) system.registry.via(name).tell.pause();
  for (const { target, id } of lastTells) system.registry.via(target).tell[METHOD_PREFIX + id]();
  for (const { member, target } of lastAsks) system.registry.via(member).tell.consult(target);
  await system.shutdown({ timeout: LIVENESS_TIMEOUT_MS });
  checkCleanups();
  const history = new History(journal.read());
  const lost = lastTells.filter(({ id }) => !history.first("handled", { id }));
  // A busy machine can use up the time for the tells.
  if (lost.length > (isSimulated ? 0 : reported)) {
    throw new Error(`the shutdown lost the tells ${lost.map(({ id }) => id)}`);
  }
}

async function waitForGuarantees({ journal, program, sleep }: Run): Promise<void> {
  for (let waitedMs = 0;; waitedMs += POLL_INTERVAL_MS) {
    const history = new History(journal.read());
    const check = (guarantee: Guarantee): string[] => [...guarantee(history, program)];
    const violations = SAFETY.flatMap(check);
    if (violations.length > 0) throw new Error(violations.join(", "));
    const outstanding = LIVENESS.flatMap(check);
    if (outstanding.length === 0) return;
    if (waitedMs >= LIVENESS_TIMEOUT_MS) throw new Error(outstanding.join(", "));
    await sleep(POLL_INTERVAL_MS);
  }
}
