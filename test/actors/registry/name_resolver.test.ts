import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { setImmediate } from "node:timers/promises";
import { actorId } from "../../../src/actors/ids.ts";
import type { NameRecord } from "../../../src/actors/registry/mod.ts";
import { NameResolver } from "../../../src/actors/registry/name_resolver.ts";
import { node } from "./support.ts";

type Reply = (record: NameRecord | undefined) => void;

const RECORD: NameRecord = { name: "a", id: actorId(node("n1"), 1), meta: {}, rank: 0, mark: 1 };

/** Each lookup adds a function to `replies`, with which the test answers as the registry. */
function createResolver(replies: Reply[]): NameResolver {
  const call = (_method: string, _args: unknown, { onReply }: { onReply: Reply }): Promise<void> =>
    new Promise((resolve) => replies.push((record) => resolve(onReply(record))));
  return new NameResolver({ calls: { call } } as never);
}

async function resolveAfter(resolver: NameResolver, microtasks: number): Promise<void> {
  for (let turn = 0; turn < microtasks; turn++) await undefined;
  await resolver.resolve("a");
}

describe("NameResolver", () => {
  it("caches no outdated owner if callers arrive just as a lookup ends", async () => {
    for (let microtasks = 0; microtasks < 8; microtasks++) {
      const replies: Reply[] = [];
      const resolver = createResolver(replies);
      const callers = [resolveAfter(resolver, 0), resolveAfter(resolver, microtasks)];
      replies.shift()!(undefined);
      callers.push(resolveAfter(resolver, microtasks));
      await setImmediate();

      resolver.changed("a");
      for (const reply of replies.splice(0)) reply(RECORD);
      assert.equal(resolver.known("a"), undefined, `after ${microtasks} microtasks`);

      await setImmediate();
      for (const reply of replies.splice(0)) reply(RECORD);
      await Promise.all(callers);
    }
  });
});
