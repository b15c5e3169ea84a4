// Runs a random program in one runtime, and checks the guarantees after each round.

import { type ActorSystem, type AnyRef, child, supervisor } from "../../../../src/actor.ts";
import { patient, type Runtime, startSimulation, startThreads } from "../runtimes.ts";
import { type Guarantee, LIVENESS, SAFETY } from "./guarantees.ts";
import { History } from "./history.ts";
import { Journal } from "./journal.ts";
import { BLOCK_MS, blockThread, METHOD_PREFIX, PERFORMER } from "./performer.ts";
import { generateProgram, type Program, type Round, type Script } from "./program.ts";

const OPTIONS = { threads: { shared: { size: 1 } } };

/** The `shutdown` option of a member whose cleanup hangs. */
const SHUTDOWN_MS = 600;
const POLL_INTERVAL_MS = 200;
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
    await startMembers(run);
    for (const round of program.rounds) await playRound(run, round);
  } catch (error) {
    const details = [program.strategy, ...program.members, ...journal.read()]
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
  system.on("deadletter", ({ data: { method } }) => {
    if (!method.startsWith(METHOD_PREFIX)) return;
    journal.write({ kind: "dead letter", id: Number(method.slice(METHOD_PREFIX.length)) });
  });
}

async function startMembers({ system, program, journal, isSimulated }: Run): Promise<void> {
  const { members, strategy, actionCount } = program;
  const children = members.map((member) =>
    child({
      id: member.name,
      name: member.name,
      start: PERFORMER,
      args: { member, memory: journal.memory, actionCount, isSimulated },
      placement: member.placement,
      startTimeout: Infinity,
      ...(member.cleanup === "hangs" && { shutdown: SHUTDOWN_MS }),
    })
  );
  const definition = supervisor({ strategy, intensity: 1_000 }, children);
  await system.spawn(definition, undefined, { startTimeout: Infinity });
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
