// The `storage` option of `keyed()`, and the start of a child whose rows only this process uses.

import { internalsOf } from "../cell/context_impl.ts";
import { ACTOR_ROLES } from "../meter.ts";
import type { ActorContext } from "../mod.ts";
import { type Forward, proxyActor } from "../proxy.ts";
import { AlarmScheduler } from "../state/alarm_scheduler.ts";
import { StateKeeper } from "../state/keeper.ts";
import { ALARM_METHOD } from "../state/protocol.ts";
import type { StateTable } from "../state/table.ts";
import type { KeyedSettings } from "./keyed.ts";
import { KEY_META } from "./keys.ts";
import { startRouter } from "./router.ts";

/** Where the keys of a `keyed()` child keep their state and alarms, such as `sqliteStorage()`. */
export interface KeyedStorage {
  /**
   * The `init` function of the `keyed()` child.
   *
   * @internal
   */
  startRouter(ctx: ActorContext, settings: KeyedSettings): Promise<Forward>;
}

/** Starts a router whose keys use `table`. */
export async function startDurableRouter(
  ctx: ActorContext,
  settings: KeyedSettings,
  table: StateTable,
): Promise<Forward> {
  const { name, maxActive } = settings;
  let alarms!: AlarmScheduler;
  // The keeper is a separate actor, because a stopping router rejects messages while its keys save.
  const definition = proxyActor((own) => {
    const { cell } = internalsOf(own);
    ACTOR_ROLES.set(cell, "storage");
    const deliver = (key: string): Promise<unknown> => {
      const options = { timeout: Infinity, background: true, meta: { [KEY_META]: key } };
      return cell.sender.ask(ctx.self.id, ALARM_METHOD, [], options);
    };
    alarms = new AlarmScheduler(own, { name, maxActive, table, deliver });
    const keeper = new StateKeeper(table, alarms);
    return (request, args) => keeper.serve(request, args);
  });
  const keeper = await ctx.spawn(definition, undefined, { link: true });
  ctx.onTerminate(() => alarms.stop());
  const route = await startRouter(ctx, { ...settings, keeper: keeper.id });
  ctx.onTerminate(async () => {
    ctx.unlink(keeper);
    await ctx.stopActor(keeper);
  });
  alarms.rescan();
  return route;
}
