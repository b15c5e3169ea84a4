// A key whose queued jobs follow a script in their input, and report each step as an event.

import { actor, jobQueue, refuse, sqliteStorage } from "../../../src/mod.ts";

export const mailer = actor(async (ctx, { key, queue: name = "mail", budget, ...options }) => {
  if (options.startMs) await ctx.sleep(options.startMs);
  if (options.failsToStart) throw new Error("broken init");
  const log = await ctx.state([]);
  const append = (line) => void (log.value = [...log.value, line]);
  const sleep = (ms, signal) =>
    new Promise((resolve, reject) => {
      const timer = ctx.clock.setTimeout(resolve, ms);
      signal?.addEventListener("abort", () => {
        timer[Symbol.dispose]();
        reject(signal.reason);
      });
    });
  // A thread has its own copy of a queue's specification.
  const queued = name !== null && {
    queue: jobQueue({ name, budget, storage: sqliteStorage(":memory:") }),
    concurrency: Infinity,
    ...options.hasGroups && { group: ({ group }) => group },
    cost: ({ cost = 1 }) => cost,
  };
  const { hasGroups: _groups, failsToStart: _fails, startMs: _ms, keepsFailed, jobName, ...rest } =
    options;
  const job = ctx.job(jobName ?? "deliver", {
    ...queued,
    async run({ name, ms = 0, failures = 0, ...script }, { attempt, signal, meta }) {
      ctx.emit("mailer", { key, name, attempt, meta, time: ctx.clock.wall() });
      if (ms > 0) await sleep(ms, script.ignoresSignal ? undefined : signal);
      if (script.kills) await ctx.kill(ctx.self);
      if (script.refuses) refuse("declined");
      if (attempt <= failures) throw Object.assign(new Error("down"), script.error);
    },
    done(_result, { name, stops }) {
      append(name);
      if (stops) ctx.stop();
    },
    ...!keepsFailed && { failed: (_error, { name }) => append(`failed ${name}`) },
    ...rest,
  });
  return {
    start: (...inputs) =>
      inputs.forEach(({ id, delay, ...input }) => job.start(input, { id, delay })),
    cancel: (id, options) => job.cancel(id, options),
    undo(input) {
      job.start(input);
      refuse("undone");
    },
    block: (ms) => ctx.sleep(ms),
    log: () => log.value,
    crash() {
      throw new Error("crash");
    },
  };
});
