import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { moduleUrl } from "../../../src/actor.ts";
import type { Contestant, Order } from "../../fixtures/remote_ask_end.ts";
import { compare, runRounds } from "../../harness/rounds.ts";
import type { Row, Section } from "../../harness/section.ts";

const ROUNDS = 7;
const WARM_UPS = 3;
const CALLS_PER_ROUND = 2_000;

/** Compares the CPU time of an ask between two processes with a unary call of grpc-js. */
export const remoteAsks: Section = {
  name: "remote-asks",
  title: "CPU time of one call between two processes",
  async run() {
    const processes: ChildProcess[] = [];
    try {
      const measures = {
        local: await startPair("local", processes),
        thread: await startPair("thread", processes),
        grpc: await startPair("grpc", processes),
      };
      const results = await runRounds(ROUNDS, measures, WARM_UPS);
      const row = (placement: "local" | "thread"): Row => ({
        name: `ask with placement "${placement}"`,
        unit: "µs",
        ...compare(results, placement, "grpc", "grpc-js"),
      });
      return {
        rows: [{ ...row("local"), aim: "<= 0.5" }, row("thread")],
        notes: [
          "Values are the CPU time of both processes, with one call at a time. Each call echoes a number over TLS on loopback, with a 5 s deadline.",
        ],
      };
    } finally {
      for (const child of processes) child.kill("SIGKILL");
    }
  },
};

/**
 * Starts a server and a client, and adds them to `processes`. Returns a function that measures the
 * microseconds of CPU time per call.
 */
async function startPair(contestant: Contestant, processes: ChildProcess[]) {
  const script = fileURLToPath(moduleUrl("../../fixtures/remote_ask_end.ts", import.meta.url));
  const [server, client] = [fork(script, [contestant]), fork(script, [contestant])];
  processes.push(server, client);
  await order(client, { connect: await order<string>(server, { serve: true }) });
  const cpuAfter = async (calls: number): Promise<number> =>
    await order<number>(client, { calls }) + await order<number>(server, { calls: 0 });
  return async (): Promise<number> => {
    const before = await cpuAfter(0);
    return (await cpuAfter(CALLS_PER_ROUND) - before) / CALLS_PER_ROUND;
  };
}

/** Sends `message` to `child` and returns the reply. Rejects if the process exits first. */
async function order<T>(child: ChildProcess, message: Order): Promise<T> {
  const exited = new AbortController();
  const abort = (): void => exited.abort(new Error("A benchmark process has exited"));
  child.once("exit", abort).send(message);
  const [reply] = await once(child, "message", { signal: exited.signal });
  child.off("exit", abort);
  return reply as T;
}
