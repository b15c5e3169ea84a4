import type { Pool, PoolOptions, PoolState } from "../../../src/actor.ts";
import { createPool, fromModule } from "../../../src/actor.ts";
import { simulate } from "../../../src/testing.ts";
import type archivistActor from "../runtime/fixtures/archivist.ts";
import { type Archivist, CONNECTIONS } from "../runtime/fixtures/archivist.ts";
import { fixture } from "../runtime/support.ts";

type World = Awaited<ReturnType<typeof simulate>>;

export const module: typeof archivistActor = fromModule<typeof archivistActor>(
  fixture("archivist.ts"),
);
export const HOUR = 3_600_000;

/** Starts a pool of two threads in a new simulation, and records the states that it reports. */
export async function archive(
  t: { after(fn: () => Promise<void>): void },
  options: PoolOptions = {},
  connections = 2,
): Promise<{ world: World; pool: Pool<Archivist>; cues: Int32Array; states: string[] }> {
  const world = await simulate({ seed: 1 });
  t.after(() => world.close());
  const cues = new Int32Array(new SharedArrayBuffer(12));
  cues[CONNECTIONS] = connections;
  const states: string[] = [];
  const onState = ({ kind, ready, cause }: PoolState): void =>
    void states.push(`${kind} ${ready}${cause ? `: ${cause.message}` : ""}`);
  const pool = await createPool(world.system, module, cues, { size: 2, onState, ...options });
  return { world, pool, cues, states };
}

export async function all<T>(items: AsyncIterable<T>): Promise<T[]> {
  const read = [];
  for await (const item of items) read.push(item);
  return read;
}
