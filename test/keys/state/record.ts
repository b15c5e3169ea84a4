// A durable actor for the storage tests. It reports its alarms with the event `record.alarm`.

import { deserialize, serialize } from "node:v8";
import {
  actor,
  type ActorContext,
  type ProtocolOf,
  refuse,
  type State,
} from "../../../src/actor.ts";
import { storedKeys } from "../../../src/mod.ts";
import type { Program } from "./programs.ts";

async function runProgram(ctx: ActorContext, state: State<unknown>, program: Program) {
  const seen = [];
  for (const [kind, first, second, third] of program) {
    if (kind === "set") ctx.entries(first).set(second, third);
    if (kind === "delete") ctx.entries(first).delete(second);
    if (kind === "get") seen.push(await ctx.entries(first).get(second));
    if (kind === "list") seen.push(await ctx.entries(first).list(second));
    if (kind === "clear") ctx.entries(first).clear();
    if (kind === "clearAll") state.clear();
    if (kind === "assign") state.value = first;
    if (kind === "alarm") state.alarm = first;
    if (kind === "read") seen.push([state.value, state.alarm]);
    if (kind === "refuse") refuse("refused");
    if (kind === "throw") throw Object.assign(new Error("bug"), { code: "bug" });
    if (kind === "stop") ctx.stop();
  }
  return seen;
}

export const record = actor(async (ctx: ActorContext, key: string) => {
  const state = await ctx.state<unknown>("initial");
  ctx.onAlarm(async () => {
    const { value, alarm } = state;
    ctx.emit("record.alarm", { key, value, late: ctx.clock.wall() - alarm! });
    if (value === "repeat") await state.set("repeated", { alarm });
    if (value !== "fail once") return;
    await state.set("failed");
    throw new Error("the handler failed");
  });
  const alarmIn = (ms: number) => ({ alarm: ctx.clock.wall() + ms });
  const updates = ctx.channel<number>();
  const count = () => Number(state.value) || 0;
  const add = (amount: number) => {
    state.value = count() + amount;
    updates.publish(count());
    return count() < 0 ? refuse("too low") : count();
  };
  return {
    /** Takes and returns bytes, because calls between replicas cannot carry lone surrogates. */
    run: (program: Uint8Array) => runProgram(ctx, state, deserialize(program)).then(serialize),
    add,
    transfer(to: string, amount: number, delay?: number) {
      ctx.registry.via(to).with({ delay }).send.add(amount);
      add(-amount);
    },
    transferByAsk(to: string, amount: number) {
      add(-amount);
      return ctx.registry.via(to).ask.add(amount);
    },
    setOwnKey: () => storedKeys(ctx.registry, "a").set(key, 1_000),
    watch: () => updates.subscribe([count()]),
    async *visit() {
      try {
        yield await ctx.transaction(() => add(1));
        yield* updates.subscribe();
      } finally {
        await ctx.transaction(() => add(100));
      }
    },
    read: () => ({ value: state.value, alarm: state.alarm }),
    set: (value: unknown, options?: { alarm?: number | null }) => state.set(value, options),
    trySet: (value: unknown, options?: object) => state.set(value, options).catch(String),
    setAll: (values: unknown[]) => Promise.all(values.map((value) => state.set(value))),
    setAtExit: (value: unknown) => ctx.onTerminate(() => void state.set(value)),
    schedule: (value: unknown, ms: number) => state.set(value, alarmIn(ms)),
    /** Changes a due alarm while it waits in the mailbox, without awaiting the change. */
    async reschedule(ms: number | null) {
      await state.set("due", alarmIn(0));
      await ctx.sleep(100);
      void state.set("changed", ms === null ? { alarm: null } : alarmIn(ms));
    },
    delete: () => state.delete(),
    crash() {
      throw new Error("bug");
    },
  };
});

export type RecordProtocol = ProtocolOf<typeof record>;
