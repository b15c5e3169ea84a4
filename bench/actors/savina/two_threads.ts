// Spreads a workload's actors over two worker threads. Each thread creates the workload for itself,
// and spawns its children alternately on the other thread and on its own.

import {
  actor,
  type ActorContext,
  type ActorDefinition,
  createSystem,
  fromModule,
  type Protocol,
} from "../../../src/actor.ts";
import { OPERATIONS } from "./one_thread.ts";
import { type Init, type Job, type Operations, type Runner, WORKLOADS } from "./workloads.ts";

const PLACEMENTS = [{ pool: "first" }, { pool: "second" }] as const;

interface Setup extends Job {
  /** The thread's index in `PLACEMENTS`. */
  readonly thread: number;
  /** The sum of the amounts that are done, in shared memory. */
  readonly total: Int32Array;
}

/** The current run's actors, in the order of their definition. The last one is the first to start. */
let inits: Init<unknown>[] = [];

/** Runs the actor at `index` in `inits`. */
export const member: ActorDefinition<[number, unknown], Protocol> = actor((
  ctx,
  [index, argument],
) => inits.at(index)!(ctx, argument));
const MEMBER = fromModule<typeof member>(import.meta.url, "member");

/** Creates the workload of a run on its thread. */
export const host: ActorDefinition<Setup, Protocol> = actor(
  (_ctx, { name, size, thread, total }) => {
    let spawned = thread;
    const define: Operations["define"] = (init) => {
      const index = inits.push(init as Init<unknown>) - 1;
      return (ctx, argument, then) => {
        const placement = PLACEMENTS[++spawned % 2]!;
        void (ctx as ActorContext).spawn(MEMBER, [index, argument], { placement }).then(then);
      };
    };
    const done = (amount: number): void => {
      if (Atomics.add(total, 0, amount) + amount >= size) Atomics.notify(total, 0);
    };
    inits = [];
    inits.push(WORKLOADS[name]!.create({ ...OPERATIONS, define }, size, done) as Init<unknown>);
    return {};
  },
);
const HOST = fromModule<typeof host>(import.meta.url, "host");

export async function runOnTwoThreads(job: Job): Promise<Runner> {
  const system = await createSystem({ threads: { first: { size: 1 }, second: { size: 1 } } });
  return async () => {
    const total = new Int32Array(new SharedArrayBuffer(4));
    for (const [thread, placement] of PLACEMENTS.entries()) {
      await system.spawn(HOST, { ...job, thread, total }, { placement });
    }
    const finished = Atomics.waitAsync(total, 0, 0).value;
    const first = await system.spawn(MEMBER, [-1, undefined], { placement: PLACEMENTS[0] });
    OPERATIONS.tell(first, "go");
    await finished;
    return Atomics.load(total, 0);
  };
}
