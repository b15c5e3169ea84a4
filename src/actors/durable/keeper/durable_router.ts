// Starts a `keyed()` child whose rows only this process uses.

import { internalsOf } from "../../cell/context_impl.ts";
import { ACTOR_ROLES } from "../../meter.ts";
import type { ActorContext } from "../../mod.ts";
import { type Forward, proxyActor } from "../../proxy.ts";
import { AlarmScheduler } from "./alarm_scheduler.ts";
import { StateKeeper } from "./keeper.ts";
import { ALARM_METHOD } from "../protocol.ts";
import type { StateTable } from "../table.ts";
import type { KeyedSettings } from "../../keyed/keyed.ts";
import { KEY_META } from "../../keyed/keys.ts";
import { startRouter } from "../../keyed/router.ts";

/** Starts a router whose keys use `table`. */
export async function startDurableRouter(
  ctx: ActorContext,
  settings: KeyedSettings,
  table: StateTable,
): Promise<Forward> {
  const { name, maxActive, idempotencyTtl } = settings;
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
  const route = await startRouter(ctx, {
    ...settings,
    keeper: { id: keeper.id, targets: [name], idempotencyTtl },
  });
  ctx.onTerminate(async () => {
    ctx.unlink(keeper);
    await ctx.stopActor(keeper);
  });
  alarms.rescan();
  return route;
}
