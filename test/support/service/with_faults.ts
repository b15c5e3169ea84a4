/**
 * Runs the example service, and injects a fault for each line on stdin (`crash` or `exhaust`). It
 * prints one line after each fault.
 */
import process from "node:process";
import { createInterface } from "node:readline";
import { system } from "../../../examples/service/main.ts";

let crashes = 0;

/** Terminates the threads of the pool in turn. Returns false if no thread is running. */
async function crash(): Promise<boolean> {
  const { tree } = await system.inspect();
  const pool = tree.find(({ name }) => name === "thumbnails");
  const threads = pool === undefined
    ? []
    : descendants(pool).filter(({ node }) => node !== pool.node);
  const thread = threads[crashes++ % threads.length];
  return thread !== undefined && system.terminate(thread.node);
}

function descendants<T extends { readonly children: readonly T[] }>({ children }: T): T[] {
  return children.flatMap((child) => [child, ...descendants(child)]);
}

/**
 * Kills the `quota` actor after each restart, until the supervisors give up and the system stops.
 */
async function exhaustRestarts(): Promise<boolean> {
  try {
    for (;;) await system.kill(await system.registry.waitFor("quota"));
  } catch {
    return true;
  }
}

for await (const line of createInterface({ input: process.stdin })) {
  console.log(await (line === "crash" ? crash() : exhaustRestarts()));
}
