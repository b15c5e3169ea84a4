import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { WebSocket } from "ws";
import { type ExampleServer, startExample } from "../support/example_server.ts";
import { startDatabase } from "../support/databases/databases.ts";
import { type Message, PAGE_SIZE, type Token } from "../../examples/chat/room.ts";
import { assignAmong, shardOf } from "../../src/keys/replicas/table.ts";
import { needs } from "../distributed/singleton/databases/requirement.ts";
import { noBrowser, openPage } from "../support/browser.ts";
import { eventually } from "../support/eventually.ts";
import { tempDir } from "../support/temp_dir.ts";
import { barriersOf } from "../web/page/played.ts";

async function connect(server: ExampleServer, room: string, after = 0) {
  const socket = new WebSocket(`${server.url}/socket?room=${room}&after=${after}`);
  const [messages, tokens, posted] = [[] as Message[], [] as Token[], new Set<string>()];
  socket.on("message", (data) => {
    const update = JSON.parse(String(data));
    if ("posted" in update) posted.add(update.posted);
    else ("id" in update ? messages : tokens).push(update);
  });
  const closed = new Promise<number>((resolve) => socket.on("close", resolve));
  await once(socket, "open");
  async function post(key: string, text = key): Promise<void> {
    socket.send(JSON.stringify({ key, author: "ada", text }));
    await eventually(`the confirmation of ${key}`, () => posted.has(key));
  }
  return { socket, messages, tokens, closed, post };
}

test(
  "a client resumes on another replica, where the bot repeats a reply that SIGKILL interrupted",
  {
    skip: needs("postgres").skip,
  },
  async () => {
    await using database = await startDatabase("postgres");
    await using first = await startExample("chat", { databasePort: database.port });
    const [{ id }] = await database.run("SELECT id FROM troupe_members");
    await using second = await startExample("chat", { databasePort: database.port });
    // Find a room that stays on the first replica.
    const assign = assignAmong(
      (await database.run("SELECT id FROM troupe_members")).map((m) => m.id),
    );
    const room = Array.from({ length: 100 }, (_, index) => `${index}`)
      .find((key) => assign(shardOf(key, 256)) === id)!;

    const [before, remote] = [await connect(first, room), await connect(second, room)];
    await remote.post("hello");
    const question = `@bot${" why".repeat(20)}`;
    await before.post("question", question);
    await eventually("a token on the other replica", () => remote.tokens.length > 0);
    await remote.post("during");
    await first.stop("SIGKILL");
    await Promise.all([before.closed, remote.closed]);

    const other = await connect(second, room);
    await other.post("missed");
    const after = await connect(second, room, before.messages.at(-1)!.id);
    await after.post("question", question);
    const reply = await eventually(
      "the reply",
      () => after.messages.find(({ replyTo }) => replyTo),
    );
    assert.ok(after.tokens.length > 0, "the reply was not produced again");
    // The bot answers in order, so a duplicate would precede its next reply.
    await after.post("last", "@bot");
    await eventually("the next reply", () => after.messages.at(-1)!.replyTo > reply.id);

    const history = (await second.request(`GET /history?room=${room}`)).body.reverse();
    assert.deepEqual([...before.messages, ...after.messages], history);
    assert.deepEqual(
      history.map(({ text, replyTo }) => replyTo ?? text),
      ["hello", question, "during", "missed", 2, "@bot", 6],
    );
    assert.equal(await second.stop("SIGTERM"), 0);
  },
);

test("the chat closes only the socket that sends invalid input", async () => {
  await using dir = await tempDir();
  await using server = await startExample("chat", { folder: dir.path });
  const reader = await connect(server, "lobby");
  const posts = ["", 1, "x".repeat(2_001), "x".repeat(20_000)]
    .map((text) => JSON.stringify({ key: "k", author: "ada", text }));
  for (const data of ["{", "null", "{}", ...posts]) {
    const { socket, closed } = await connect(server, "lobby");
    socket.send(data);
    assert.equal(await closed, data.length > 20_000 ? 1009 : 1008);
  }
  assert.equal(await (await connect(server, "")).closed, 1008);
  assert.equal(await (await connect(server, "lobby", 1.5)).closed, 1008);
  assert.equal((await server.request("GET /history?room=lobby&before=x")).status, 400);
  await reader.post("hello");
  assert.equal((await eventually("the post", () => reader.messages[0])).text, "hello");
  assert.equal(await server.stop("SIGTERM"), 0);
});

test("the chat's page loads older messages, resumes after a lost connection and stops a reply", {
  skip: noBrowser,
}, async () => {
  await using dir = await tempDir();
  await using server = await startExample("chat", { folder: dir.path });
  const ada = await connect(server, "lobby");
  const texts = Array.from({ length: PAGE_SIZE + 5 }, (_, index) => `<i>${index}</i>`);
  await Promise.all(texts.map((text, index) => ada.post(`${index}`, text)));
  const late = await connect(server, "lobby");
  await eventually("more than a page", () => late.messages.length === texts.length);

  await using bob = await openPage(`${server.url}/?author=bob`, { width: 320 });
  const { page } = bob;
  // The first connection loses everything from the server, and closes once a post is stored.
  let connections = 0;
  await page.routeWebSocket(/socket/, (route) => {
    const upstream = route.connectToServer();
    if (connections++ === 0) upstream.onMessage(() => route.close());
  });
  await page.reload();
  await page.getByRole("button", { name: "Show older messages" }).click();
  await page.getByLabel("Your message").fill(`@bot${" why".repeat(10)}`);
  await page.keyboard.press("Enter");
  await page.locator("#draft", { hasText: "bot:" }).waitFor();
  await page.getByRole("log").getByText("You wrote").waitFor();
  await eventually("the reply", () => ada.messages.at(-1)!.replyTo);

  assert.deepEqual([connections, ada.messages.length], [2, texts.length + 2]);
  assert.deepEqual(
    await page.locator("#log p").allTextContents(),
    ada.messages.map(({ author, text }) => `${author}: ${text}`),
  );
  assert.equal(await page.locator("#draft").textContent(), "");

  const stop = page.getByRole("button", { name: "Stop" });
  assert.equal(await stop.isVisible(), false);
  await ada.post("long", `@bot${" why".repeat(400)}`);
  await stop.waitFor();
  assert.deepEqual(await barriersOf(page), []);
  await stop.click();
  await page.getByRole("log").getByText(/You.* \(stopped\)$/).waitFor();
  assert.equal(await stop.isVisible(), false);
  assert.equal(await page.locator("#draft").textContent(), "");
  assert.deepEqual(bob.wrong, []);
});
