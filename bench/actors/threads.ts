import type { ActorRef, ActorSystem } from "../../src/actor.ts";
import { createSystem, fromModule, moduleUrl } from "../../src/actor.ts";
import { startBareWorker } from "../support/bare_worker.ts";
import type echoActor from "../fixtures/echo.ts";
import type { EchoProtocol } from "../fixtures/echo.ts";
import { compare, runRounds } from "../harness/rounds.ts";
import type { Row, Section } from "../harness/section.ts";

const ROUNDS = 6;
const START_CONCURRENCY = 10;

/** Measures the startup time of an actor in its own thread, against a plain worker. */
export const threads: Section = {
  name: "threads",
  title: "start time of an actor in its own thread",
  async run() {
    return {
      rows: await measureStartTimes(),
      notes: [
        "Same modules: a worker that loads the same modules as the actor's thread and posts one message. Empty: a worker that only posts the message.",
      ],
    };
  },
};

async function measureStartTimes(): Promise<Row[]> {
  await using system = await createSystem();
  const one = await runRounds(ROUNDS, {
    actor: () => timeStarts(1, () => spawnEcho(system), (ref) => system.kill(ref)),
    same: () =>
      timeStarts(1, () => startBareWorker("same_modules.ts"), (worker) => worker.terminate()),
    empty: () => timeStarts(1, () => startBareWorker("empty.ts"), (worker) => worker.terminate()),
  });
  const many = await runRounds(ROUNDS / 2, {
    actor: () => timeStarts(START_CONCURRENCY, () => spawnEcho(system), (ref) => system.kill(ref)),
    same: () =>
      timeStarts(
        START_CONCURRENCY,
        () => startBareWorker("same_modules.ts"),
        (worker) => worker.terminate(),
      ),
  });
  return [
    { name: "one by one", unit: "ms", ...compare(one, "actor", "same", "worker, same modules") },
    { name: "", unit: "ms", ...compare(one, "actor", "empty", "worker, empty") },
    {
      name: `${START_CONCURRENCY} at once, each`,
      unit: "ms",
      ...compare(many, "actor", "same", "worker, same modules"),
    },
  ];
}

/** Starts `count` threads at once and then stops them. Returns the start time per thread in ms. */
async function timeStarts<T>(
  count: number,
  start: () => Promise<T>,
  end: (started: T) => Promise<unknown>,
): Promise<number> {
  const startedAt = performance.now();
  const started = await Promise.all(Array.from({ length: count }, start));
  const each = (performance.now() - startedAt) / count;
  await Promise.all(started.map(end));
  return each;
}

function spawnEcho(system: ActorSystem): Promise<ActorRef<EchoProtocol>> {
  const module = fromModule<typeof echoActor>(moduleUrl("../fixtures/echo.ts", import.meta.url));
  return system.spawn(module, undefined, { placement: "thread" });
}
