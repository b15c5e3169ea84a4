// A chain of nodes that pass a token along. The parameters select a latency and planted mistakes.

import assert from "node:assert/strict";
import { actor, child, fromModule, moduleUrl, supervisor } from "../../../src/actor.ts";
import type { SystemModule } from "../../../src/lab.ts";
import { constant, exponential } from "../../../src/testing.ts";

export interface ChainParams {
  /** Default: 3. */
  readonly nodes?: number;
  /** In milliseconds. Default: 10. */
  readonly latency?: number;
  /** Whether the latency is random. */
  readonly varies?: boolean;
  /** The module's options, in place of the latency. */
  readonly options?: "of-the-run" | "throwing" | "number" | "misspelled" | "none";
  /** Whether each node emits a sample every millisecond. */
  readonly samples?: boolean;
  /** What goes wrong when the last node receives the token, or with `init`, when a node starts. */
  readonly mistake?:
    | "init"
    | "typo"
    | "timer"
    | "assertion"
    | "write"
    | "listener"
    | "async-listener";
  /** A name that the last node asks 50 ms after it got the token. The first node registers `head`. */
  readonly calls?: string;
  /** Whether the last node first waits until that name is registered. */
  readonly waits?: boolean;
  /** Whether all nodes share one thread. */
  readonly pooled?: boolean;
  /** Whether each node has a cleanup, which calls its successor and adds to `cleanups`. */
  readonly cleansUp?: boolean;
}

type Node = { pass(since?: number): Promise<void>; hasToken(): boolean };

/** The nodes whose cleanup has finished. Only a simulation shares this array with the test. */
export const cleanups: number[] = [];

export const node = actor((ctx, args: ChainParams & { i: number; folder: string }): Node => {
  const { i, nodes = 3, mistake, folder } = args;
  const next = ctx.registry.via<Node>(`n${i + 1}`);
  let hasToken = false;
  if (mistake === "init") callMissingMethod();
  if (args.samples) setInterval(() => ctx.emit("sample", { name: "noise", value: 0 }), 1);
  if (args.cleansUp) {
    ctx.onTerminate(async () => {
      await next.ask.hasToken().catch(() => {});
      cleanups.push(i);
    });
  }
  return {
    async pass(since = ctx.clock.now()) {
      hasToken = true;
      ctx.emit("token", { i });
      if (i === 1 && args.calls === "head") await ctx.registry.register("head", ctx.self);
      if (i < nodes) return next.tell.pass(since);
      ctx.emit("sample", { name: "trip", value: ctx.clock.now() - since });
      if (args.calls !== undefined) {
        await new Promise((resolve) => setTimeout(resolve, 50));
        if (args.waits) await ctx.registry.waitFor(args.calls, { timeout: 40 });
        await ctx.registry.via<Node>(args.calls).with({ timeout: 40 }).ask.hasToken();
      }
      if (mistake === "typo") callMissingMethod();
      if (mistake === "timer") setTimeout(callMissingMethod);
      if (mistake === "assertion") assert.equal(i, 0);
      if (mistake === "write") await ctx.store(`${folder}/token.json`, 0).then((it) => it.set(1));
    },
    hasToken: () => hasToken,
  };
});

function callMissingMethod(): void {
  ({} as { missing(): void }).missing();
}

const start = fromModule<typeof node>(moduleUrl("./chain.ts", import.meta.url), "node");

export const root: SystemModule["root"] = ({ params, folder }) => {
  const { nodes = 3, pooled }: ChainParams = params;
  const placement = pooled ? { pool: "shared" } : "thread";
  const children = Array.from({ length: nodes }, (_, index) => {
    const name = `n${index + 1}`;
    return child({ id: name, name, start, placement, args: { ...params, i: index + 1, folder } });
  });
  return supervisor({ intensity: 100 }, children);
};

const INVALID_OPTIONS = {
  "of-the-run": { latency: () => constant(10) },
  throwing: { latency: ({ params }: { params: ChainParams }) => constant(params.latency!) },
  number: { latency: 10 },
  misspelled: { latenzy: constant(10) },
  none: undefined,
};

export const options: SystemModule["options"] = ({ params }) => {
  const { latency = 10, varies, options, cleansUp }: ChainParams = params;
  if (options !== undefined) return INVALID_OPTIONS[options] as never;
  return {
    latency: (varies ? exponential : constant)(latency),
    threads: { shared: { size: 1 } },
    freshModules: !cleansUp,
  };
};

export const work: SystemModule["work"] = async (run) => {
  const { mistake }: ChainParams = run.params;
  if (mistake === "listener") run.system.on("token", () => assert.fail("two holders"));
  if (mistake === "async-listener") {
    run.system.on("token", () => run.sleep(1).then(() => assert.fail("two holders")));
  }
  const first = run.registry.via<Node>("n1");
  await run.time("response", () => first.ask.pass()).catch(() => {});
};

export const checks: SystemModule["checks"] = {
  async arrived({ registry, params }) {
    const { nodes = 3, mistake }: ChainParams = params;
    return mistake !== undefined || await registry.via<Node>(`n${nodes}`).ask.hasToken();
  },
};
