// A durable actor for the storage tests. It reports its alarms with the event `record.alarm`.

import { actor, type ActorContext, type ProtocolOf } from "../../../src/actor.ts";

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
  return {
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
