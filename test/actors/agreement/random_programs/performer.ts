// The actor of a random program. It performs scripts, and records what happens in the journal.

import process from "node:process";
import { actor, type ActorDefinition, type AnyRef, fromModule } from "../../../../src/actor.ts";
import { patient } from "../runtimes.ts";
import { HUB_NAME } from "./hub.ts";
import { Journal, type JournalMemory } from "./journal.ts";
import type { Action, Ending, Member, Script } from "./program.ts";

export const PERFORMER: ActorDefinition = fromModule(new URL(import.meta.url));

export const BLOCK_MS = 1_100;
const SLOW_CLEANUP_MS = 400;
const PAUSE_MS = 100;
const STREAM_LENGTH = 40;

/** Each action calls its own method, because a dead letter names only the method. */
export const METHOD_PREFIX = "message";

interface Args {
  readonly member: Member;
  readonly memory: JournalMemory;
  readonly actionCount: number;
  readonly isSimulated: boolean;
  readonly hubCallers: readonly string[];
  readonly parent?: string;
}

export function blockThread(): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, BLOCK_MS);
}

/** Unlike `ctx.sleep()`, this continues while the actor exits. */
function sleep(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

function fail(): never {
  throw new Error("planned crash");
}

export default actor(async (ctx, args: Args) => {
  const { member, parent } = args;
  const { id: self, node } = ctx.self;
  const journal = new Journal(args.memory);
  let isPerforming = false;
  let hasThrown = false;

  function reportViolation(text: string): void {
    journal.write({ kind: "violation", text: `${self} ${text}` });
  }

  function handle(id: number): number {
    if (isPerforming) reportViolation(`handled action ${id} during another method`);
    journal.write({ kind: "handled", actor: self, id });
    return id;
  }

  async function ask(target: AnyRef, id: number, timeout: number): Promise<void> {
    const reply = await target.with({ timeout, background: true }).ask[METHOD_PREFIX + id]();
    if (reply !== id) reportViolation(`received the reply ${reply} to ask ${id}`);
  }

  async function readStream(target: AnyRef, id: number): Promise<void> {
    let count = 0;
    for await (const item of await target.with({ background: true }).ask.stream()) {
      if (item !== count++) reportViolation(`read stream ${id} out of order`);
    }
    if (count !== STREAM_LENGTH) reportViolation(`took a part of stream ${id} for the whole`);
  }

  async function recordOutcome(id: number, call: Promise<void>): Promise<void> {
    const delivered = await call.then(() => "yes", (error) => error.delivered ?? "maybe");
    journal.write({ kind: "settled", id, delivered });
  }

  function act(action: Action, ref: AnyRef): unknown {
    const { id } = action;
    const target = action.isByName ? ctx.registry.via(action.target) : ref;
    journal.write({ kind: "acted", actor: self, action, target: ref.id });
    switch (action.kind) {
      case "tell":
        return target.tell[METHOD_PREFIX + id]();
      case "ask":
        return recordOutcome(id, ask(target, id, Infinity));
      case "hasty ask":
        return recordOutcome(id, ask(target, id, 1));
      case "stream":
        return recordOutcome(id, readStream(target, id));
      case "monitor":
        return ctx.monitor(ref, () => handle(id));
      case "link":
        return ctx.link(ref);
      case "timer":
        ctx.after(0, () => reportViolation("ran a disposed timer"))[Symbol.dispose]();
        return ctx.after(1, () => handle(id));
      case "emit":
        return ctx.emit("performed", { id });
    }
  }

  function end(ending: Ending): void {
    journal.write({ kind: "ending", actor: self, ending });
    hasThrown = ending === "throw";
    if (ending === "throw") fail();
    if (ending === "ctx.stop") ctx.stop();
    if (ending === "uncaught error") setTimeout(fail);
    if (ending === "process.exit") process.exit(1);
  }

  function isCrashReported(): boolean {
    return journal.read().some((entry) => entry.kind === "crash reported" && entry.actor === self);
  }

  async function greetHub(): Promise<void> {
    if (args.hubCallers.includes(member.name)) {
      await patient(ctx.registry.via(HUB_NAME)).ask.greet();
    }
  }

  async function cleanUp(reason: string): Promise<void> {
    const hasCrashed = hasThrown && reason === "error";
    journal.write({ kind: "cleanup", actor: self, hasCrashed });
    await greetHub();
    // Only the cleanup after a crash is sure to have a time limit.
    if (member.cleanup === "hangs" && hasCrashed) await new Promise(() => {});
    if (member.cleanup === "blocks" && !args.isSimulated) blockThread();
    else await sleep(SLOW_CLEANUP_MS);
    // If the report waited for the cleanup, neither would ever finish.
    while (hasCrashed && !isCrashReported()) {
      await new Promise((resolve) => ctx.clock.setTimeout(resolve, 100));
    }
    journal.write({ kind: "cleaned", actor: self, reason });
  }

  async function spawnChild(child: Member): Promise<void> {
    const { name, placement } = child;
    const options = { name, placement, link: "with_parent", startTimeout: Infinity };
    try {
      await ctx.spawn(PERFORMER, { ...args, member: child, parent: self }, options);
    } catch (error) {
      if (error.code !== "already_registered") throw error;
      reportViolation(`was started before the previous "${name}" had released its name`);
    }
  }

  journal.write({ kind: "starting", actor: self, name: member.name, node, parent });
  if (member.trapsExits) ctx.trapExits(() => {});
  if (member.cleanup !== "none") ctx.onTerminate(({ kind }) => cleanUp(kind));
  await greetHub();
  if (member.child !== undefined) await spawnChild(member.child);
  journal.write({ kind: "started", actor: self });

  const messageMethods = Array.from(
    { length: args.actionCount },
    (_, id) => [METHOD_PREFIX + id, () => handle(id)],
  );
  return {
    ...Object.fromEntries(messageMethods),
    identify: () => ctx.self,
    block: blockThread,
    pause: () => sleep(PAUSE_MS),
    async consult(name: string) {
      try {
        await ctx.registry.via(name).ask.identify();
      } catch (error) {
        // On a busy machine, a member can finish its tells before the shutdown reaches it. With no
        // queued tells, the error would be an ordinary crash.
        if (args.isSimulated) throw error;
      }
    },
    async *stream() {
      for (let item = 0; item < STREAM_LENGTH; item++) yield item;
    },
    async perform({ delayMs, actions, ending }: Script, refs: Record<string, AnyRef>) {
      isPerforming = true;
      if (delayMs > 0) await ctx.sleep(delayMs);
      isPerforming = false;
      // A link to a dead actor ends this actor in the middle of its script.
      for (const action of actions) if (!ctx.signal.aborted) act(action, refs[action.target]);
      if (ending !== undefined && !ctx.signal.aborted) end(ending);
    },
  };
});
