// Three members pass a token around. With `params.copyAt`, the token of that number is also kept.

import assert from "node:assert/strict";
import { actor, child, fromModule, moduleUrl, supervisor } from "../../../src/actor.ts";
import type { SystemModule } from "../../../src/lab.ts";

type Member = { take(round: number): void };
type Args = { next: string; copyAt?: number; isSilent?: boolean };

const NAMES = ["a", "b", "c"];
const LAST_ROUND = 300;

export const member = actor((ctx, { next, copyAt, isSilent }: Args): Member => ({
  take(round) {
    if (isSilent) return;
    ctx.emit("state", { round, hasToken: true });
    if (round !== copyAt) ctx.emit("state", { round, hasToken: false });
    if (round < LAST_ROUND) ctx.registry.via<Member>(next).tell.take(round + 1);
  },
}));

const start = fromModule<typeof member>(moduleUrl("./token_ring.ts", import.meta.url), "member");

export const root: SystemModule["root"] = ({ params }) =>
  supervisor(
    { intensity: 10 },
    NAMES.map((name, i) => {
      const args = { ...params, next: NAMES[(i + 1) % NAMES.length]! };
      return child({ id: name, name, start, args, placement: "thread" });
    }),
  );

let heard: Set<unknown>;

export const work: SystemModule["work"] = async ({ system, registry, params, sleep }) => {
  heard = new Set();
  const finished = new Promise<void>((resolve) => {
    system.on("state", ({ data }) => {
      // A slow listener lets the events of all threads pile up behind their replies.
      const end = performance.now() + Number(params["listenerMs"] ?? 0);
      while (performance.now() < end);
      heard.add(data["actor"]);
      if (data["round"] === LAST_ROUND) resolve();
    });
  });
  registry.via<Member>("a").tell.take(1);
  if (params["again"] === undefined) return params["isSilent"] || await finished;
  await sleep(Number(params["again"]));
  registry.via<Member>("b").tell.take(LAST_ROUND + 1);
};

export const invariants: SystemModule["invariants"] = {
  oneToken: (states) => Object.values(states).filter(({ hasToken }) => hasToken).length <= 1,
  inOrder(states, memory) {
    const round = Math.max(...Object.values(states).map((state) => state.round));
    assert.ok(round <= (memory.round ?? 0) + 1, `round ${round} follows round ${memory.round}`);
    memory.round = round;
  },
};

export const checks: SystemModule["checks"] = {
  named: () => assert.deepEqual([...heard].sort(), NAMES),
};
