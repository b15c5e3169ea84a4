// The alarms of one `keyed()` child, as work for a scheduler.

import { ALARM_METHOD, type AlarmReply } from "../protocol.ts";
import type { StateKeeper } from "./keeper.ts";
import type { WorkSource } from "./scheduler.ts";

export function alarmSource(keeper: StateKeeper): WorkSource {
  const { table, host, suspicions } = keeper;
  return {
    async list(since, last, limit) {
      const from = { alarm: last?.position ?? since, key: last?.key ?? "" };
      const page = await table.listAlarms(from, limit + 1);
      return page.filter(({ key, alarm }) => key !== last?.key || alarm !== last.position).map((
        { key, alarm },
      ) => ({ id: key, key, position: alarm, due: alarm, failures: 0, error: null }));
    },
    run: (work) =>
      suspicions.guard(work, async () => {
        keeper.health.checkDelay("the alarm", work);
        const position = await host.call(work.key, ALARM_METHOD, []) as AlarmReply;
        return position === undefined ? "done" : { position };
      }),
    report: (failure) => keeper.emit("alarm.failed", failure),
  };
}
