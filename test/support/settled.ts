/**
 * Makes `deno test` behave like Node's test runner in two ways. Deno preloads this module for each
 * test file, so no test imports it.
 *
 * - A file fails if a rejection or an exception is unhandled between or after its tests.
 * - The `t.after` callbacks of an `it` run when it ends. Otherwise, its actor systems would keep
 *   running during later tests.
 *
 * @module
 */
import process from "node:process";
import type { TestContext } from "node:test";
import { afterEach, beforeEach } from "node:test";
import { isMainThread } from "node:worker_threads";

/**
 * How long to wait for unhandled errors after the last test. Node waits until the event loop is
 * empty.
 */
const graceMs = 30;

interface DenoTestHooks {
  readonly test: { afterAll(fn: () => Promise<void>): void };
}

const deno = (globalThis as { Deno?: DenoTestHooks }).Deno;

if (deno !== undefined && isMainThread) {
  const strays = new Set<unknown>();
  // Deno's node:test hides these events from the listeners of `process` while tests are pending.
  for (const kind of ["unhandledrejection", "error"]) {
    globalThis.addEventListener(kind, (event) => {
      const { reason, error } = event as { reason?: unknown; error?: unknown };
      strays.add(reason ?? error);
      // troupe's listener runs later, and stops the events that it handles.
      const stop = event.stopImmediatePropagation.bind(event);
      event.stopImmediatePropagation = () => {
        strays.delete(reason ?? error);
        stop();
      };
    });
  }
  process.on("unhandledRejection", (reason) => void strays.add(reason));
  process.on("uncaughtException", (error) => void strays.add(error));

  // Deno ignores errors from the `after` hook of node:test, so use its own hook.
  deno.test.afterAll(async () => {
    await new Promise((resolve) => setTimeout(resolve, graceMs));
    if (strays.size > 0) {
      throw new AggregateError(strays, `Stray errors in this file: ${[...strays]}`);
    }
  });

  const ends = new WeakMap<object, (() => unknown)[]>();
  // Node's types omit that these hooks receive the test context.
  const each = (hook: (t: TestContext) => unknown): () => unknown => hook as () => unknown;
  beforeEach(each((t) => {
    const own: (() => unknown)[] = [];
    ends.set(t, own);
    t.after = (end) => void own.push(end as () => unknown);
  }));
  afterEach(each(async (t) => {
    for (const end of ends.get(t) ?? []) await end();
  }));
}
