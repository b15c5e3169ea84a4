// Checks that a real database's rejection of a value ends only the sent message that causes it.

import assert from "node:assert/strict";
import { actor, createSystem, keyed, storedKeys, supervisor } from "../../../src/mod.ts";
import { eventually } from "../../support/eventually.ts";

function defineRoot(storage) {
  const start = actor(async (ctx) => {
    const state = await ctx.state("");
    return { add: (word) => void (state.value += word), get: () => state.value };
  });
  return supervisor({}, [keyed({ name: "user", start, storage, maxAttempts: 1 })]);
}

/** `forbid()` makes the database reject values that contain `bad`. Returns the error of the failed message. */
export async function sendRejectedValue(storage, forbid: () => unknown): Promise<string> {
  await using system = await createSystem({ root: defineRoot(storage), onCrash: false });
  const user = system.registry.via("user/ada").with({ timeout: 30_000 });
  await user.ask.get();
  await forbid();
  await Promise.all(["first", "bad", "last"].map((word) => user.send.add(word)));
  const stored = storedKeys(system.registry, "user");
  await eventually(
    "the last message",
    async () => (await stored.get("ada"))?.value === "firstlast",
  );
  const { messages } = await stored.get("ada");
  assert.deepEqual(messages.map(({ status, args }) => [status, ...args]), [["failed", "bad"]]);
  return messages[0].error;
}

/** Sends valid messages while the database keeps rejecting the changes of calls to the same key. */
export async function sendAmongRejectedCalls(storage, forbid: () => unknown): Promise<void> {
  await using system = await createSystem({ root: defineRoot(storage), onCrash: false });
  const user = system.registry.via("user/ada").with({ timeout: 30_000 });
  await user.ask.add("");
  await forbid();
  const words = [..."0123456789"];
  const sent = Promise.all(words.map((word) => user.send.add(word)));
  async function callWithBadValues(): Promise<void> {
    for (let call = 0; call < 40; call++) await assert.rejects(user.ask.add("bad"));
  }
  await Promise.all([sent, callWithBadValues(), callWithBadValues()]);
  const read = () => storedKeys(system.registry, "user").get("ada");
  await eventually(
    "the last message",
    async () => (await read())?.messages.every(({ status }) => status === "failed"),
  );
  assert.equal(await user.ask.get(), words.join(""));
}
