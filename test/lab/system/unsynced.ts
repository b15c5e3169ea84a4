// A system whose actor acknowledges a write without a sync.

import { actor, child, supervisor } from "../../../src/mod.ts";

const log = actor(({ disk }) => ({
  async add() {
    await using file = await disk.open("/orders", "create");
    await disk.syncDirectory("/");
    await file.write(Uint8Array.of(1), 0);
  },
}));

export const root = supervisor({}, [
  child({ id: "log", name: "log", start: log, placement: "thread" }),
]);

export const work = (run) => run.registry.via("log").ask.add();
