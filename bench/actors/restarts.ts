import type { ActorRef, ActorSystem, Placement, SupervisorProtocol } from "../../src/actor.ts";
import { child, createSystem, fromModule, moduleUrl, supervisor } from "../../src/actor.ts";
import { startBareWorker } from "../support/bare_worker.ts";
import type echoActor from "../fixtures/echo.ts";
import type { EchoProtocol } from "../fixtures/echo.ts";
import { compare, runRounds, timed } from "../harness/rounds.ts";
import type { Row, Section } from "../harness/section.ts";

const ROUNDS = 10;
/** A restart in a shared thread is so short that unoptimized code would dominate it. */
const POOLED_WARM_UPS = 200;
const POOL = "restarts";

/**
 * Measures the time from an actor's crash until the restarted actor, looked up by name, replies.
 */
export const restarts: Section = {
  name: "restarts",
  title: "time from a crash to the restarted actor's first reply",
  async run() {
    await using system = await createSystem({ threads: { [POOL]: { size: 1 } } });
    const team = await system.spawn(supervisor({ intensity: 1_000_000 }, []), undefined);
    const inThread = await startEcho(team, "in-thread", "thread");
    const inPool = await startEcho(team, "in-pool", { pool: POOL });
    const threads = await runRounds(ROUNDS, {
      actor: () => timeRestart(system, inThread),
      same: timeWorkerReplacement,
    });
    const pooled = await runRounds(ROUNDS, {
      actor: () => timeRestart(system, inPool),
      ask: () => timed(() => system.registry.via<EchoProtocol>(inPool).ask.say(1)),
    }, POOLED_WARM_UPS);
    const rows: Row[] = [
      {
        name: "in its own thread",
        unit: "ms",
        ...compare(threads, "actor", "same", "worker that exits, replaced"),
      },
      {
        name: "in a shared thread",
        unit: "ms",
        ...compare(pooled, "actor", "ask", "one ask by name"),
      },
    ];
    return {
      rows,
      notes: [
        "Replaced: a bare worker with the same modules exits, then a new worker starts and posts one message.",
      ],
    };
  },
};

async function startEcho(
  team: ActorRef<SupervisorProtocol>,
  name: string,
  placement: Placement,
): Promise<string> {
  const start = fromModule<typeof echoActor>(moduleUrl("../fixtures/echo.ts", import.meta.url));
  await team.ask.startChild(child({ id: name, start, name, placement, restart: "permanent" }));
  return name;
}

/** Crashes the actor `name`, and returns the milliseconds until the restarted actor replies. */
async function timeRestart(system: ActorSystem, name: string): Promise<number> {
  const before = await system.registry.waitFor<EchoProtocol>(name);
  return await timed(async () => {
    const down = system.down(before);
    before.tell.crash();
    await down;
    // The name is released before the exit is reported, so this lookup finds the new actor.
    await (await system.registry.waitFor<EchoProtocol>(name)).ask.say(1);
  });
}

/** Returns the milliseconds for a plain worker to exit and for its replacement to start. */
async function timeWorkerReplacement(): Promise<number> {
  const before = await startBareWorker("same_modules.ts");
  let after = before;
  const ms = await timed(async () => {
    const exit = new Promise((resolve) => before.once("exit", resolve));
    before.postMessage("exit");
    await exit;
    after = await startBareWorker("same_modules.ts");
  });
  await after.terminate();
  return ms;
}
