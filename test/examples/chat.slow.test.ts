import { everySeed, simulate, type TestWorld } from "../../src/testing.ts";
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  createRoom,
  type Message,
  PAGE_SIZE,
  type Room,
  type Token,
} from "../../examples/chat/room.ts";
import { jobQueue, keyed, supervisor } from "../../src/mod.ts";
import { STORAGES } from "./durable.ts";

const lobbyOf = (world: TestWorld) => world.registry.via<Room>("room/lobby");

/** Reads the room like a client, which resumes after its last message if the stream ends. */
function follow(world: TestWorld) {
  const [messages, tokens] = [[] as Message[], [] as Token[]];
  const closed = new AbortController();
  const { ask } = lobbyOf(world).with({ signal: closed.signal });
  async function read(): Promise<void> {
    for await (const update of await ask.watch(messages.at(-1)?.id ?? 0)) {
      "id" in update ? messages.push(update) : tokens.push(update);
    }
  }
  void (async () => {
    while (!closed.signal.aborted) {
      await read().catch(() => closed.signal.aborted || world.advance(500));
    }
  })();
  return { messages, tokens, [Symbol.dispose]: () => closed.abort() };
}

/** Two authors repeat each post until it is confirmed. */
async function converse(world: TestWorld): Promise<void> {
  using reader = follow(world);
  const texts = ["hello", "@bot why?", "bye"];
  await Promise.all(["ada", "bob"].map(async (author) => {
    for (const text of texts) {
      const { ask } = lobbyOf(world).with({ idempotencyKey: `${author} ${text}` });
      for (let attempt = 1; await ask.post(author, text).catch(() => true); attempt++) {
        assert.ok(attempt < 1_000, "a post keeps failing");
        await world.advance(500);
      }
    }
  }));
  await world.advance(5_000);
  await world.calm();
  await world.advance(30_000);

  const history = (await lobbyOf(world).ask.history()).toReversed();
  const postsOf = (name: string) => history.filter(({ author }) => author === name);
  for (const name of ["ada", "bob"]) assert.deepEqual(postsOf(name).map(({ text }) => text), texts);
  assert.deepEqual(
    postsOf("bot").map(({ replyTo }) => replyTo),
    history.filter(({ text }) => text === "@bot why?").map(({ id }) => id),
    "each question needs one reply",
  );
  for (const { text } of postsOf("bot")) assert.match(text, /^You wrote "@bot why\?"[^"]+that\.$/);
  assert.deepEqual(reader.messages, history);
}

for (const { name, seeds, storage } of STORAGES) {
  const model = jobQueue({ name: "model", storage, concurrency: 2 });
  const rooms = keyed({ name: "room", start: createRoom(model), storage });
  const root = supervisor({ intensity: 100 }, [model, rooms]);

  test(`a reply waits while other rooms use the model's places on ${name}`, async () => {
    await using world = await simulate({ seed: 1, root });
    using reader = follow(world);
    for (const other of ["a", "b"]) await world.registry.via(rooms, other).ask.post("ada", "@bot?");
    await world.advance(500);
    await lobbyOf(world).ask.post("ada", "@bot why?");
    await world.advance(1_000);
    assert.deepEqual(reader.tokens, []);
    await world.advance(5_000);
    assert.deepEqual(reader.messages.map(({ author }) => author), ["ada", "bot"]);
  });

  test(`the chat stores and shows each post and reply once, despite faults on ${name}`, async () => {
    await everySeed(seeds, converse, { root, faults: true });
  });

  test(`stop stores the draft once, and the bot answers the next question on ${name}`, async () => {
    await using world = await simulate({ seed: 1, root });
    using reader = follow(world);
    const { ask } = lobbyOf(world);
    for (const text of ["@bot one", "@bot two", "@bot three"]) await ask.post("ada", text);
    await world.until("two tokens", () => reader.tokens.length === 2);
    for (const question of [2, 1, 1]) await ask.stop(question);
    await world.advance(5_000);
    await ask.stop(3);
    const [waiting, running, last, ...rest] = (await ask.history()).toReversed().slice(3);
    assert.deepEqual([waiting!.replyTo, waiting!.text], [2, "(stopped)"]);
    assert.deepEqual([running!.replyTo, running!.text], [1, "You wrote (stopped)"]);
    assert.match(last!.text, /three.+that\.$/);
    assert.deepEqual(rest, []);
    assert.equal(reader.tokens.filter(({ replyTo }) => replyTo !== 3).length, 2);
  });

  test(`the room accepts a post while the bot streams a reply on ${name}`, async () => {
    await using world = await simulate({ seed: 1, root });
    using reader = follow(world);
    await lobbyOf(world).ask.post("ada", "@bot why?");
    await world.until("a token", () => reader.tokens.length > 0);
    await lobbyOf(world).ask.post("bob", "hello");
    assert.equal(reader.tokens.length, 1);
    await world.advance(5_000);
    assert.deepEqual(reader.messages.map(({ author }) => author), ["ada", "bob", "bot"]);
    assert.equal(reader.tokens.map(({ token }) => token).join(""), reader.messages[2]!.text);
  });

  test(`a reply that a crash interrupts is produced again and stored once on ${name}`, async () => {
    await using world = await simulate({ seed: 1, root });
    using reader = follow(world);
    await lobbyOf(world).ask.post("ada", "@bot why?");
    await world.until("three tokens", () => reader.tokens.length === 3);
    for (const victim of name === "SQLite" ? ["room/lobby"] : ["room.1", "room.2", "room.3"]) {
      await world.system.kill((await world.registry.whereis(victim))!);
    }
    await world.advance(30_000);
    assert.deepEqual(reader.messages.map(({ author }) => author), ["ada", "bot"]);
    assert.match(reader.messages[1]!.text, /^You wrote "@bot why\?"[^"]+that\.$/);
  });

  test(`a late reader and the history's pages have every message on ${name}`, async () => {
    await using world = await simulate({ seed: 1, root });
    const { ask } = lobbyOf(world);
    const texts = Array.from({ length: 3 * PAGE_SIZE }, (_, index) => `post ${index}`);
    await Promise.all(texts.slice(0, -10).map((text) => ask.post("ada", text)));
    using reader = follow(world);
    for (const text of texts.slice(-10)) await ask.post("ada", text);
    await world.advance(1_000);
    assert.deepEqual(reader.messages.map(({ text }) => text), texts);
    const pages = [await ask.history()];
    while (pages.length < 4) pages.push(await ask.history(pages.flat().at(-1)!.id));
    assert.deepEqual(pages.map((page) => page.length), [PAGE_SIZE, PAGE_SIZE, PAGE_SIZE, 0]);
    assert.deepEqual(pages.flat().reverse(), reader.messages);
  });
}
