import assert from "node:assert/strict";
import { test } from "node:test";
import { actor } from "../../src/actor.ts";
import { storyPage } from "../../src/web/page/story_page.ts";
import { everyCrash, simulate } from "../../src/testing.ts";

const echo = actor(() => ({ echo: (value: number) => value }));

test("story() keeps a fault that precedes many other lines", async () => {
  await using world = await simulate({ seed: 1 });
  const ref = await world.spawn(echo, undefined, { name: "server" });
  await world.spawn(echo, undefined, { name: "holder" });
  world.world.hang("holder");
  for (let i = 0; i < 30; i++) await ref.ask.echo(i);
  const [first, second] = world.story();
  assert.match(first ?? "", /test: hang holder$/);
  assert.equal(second, "(20 more)");
});

test("story() folds polling to its first and last round", async () => {
  await using world = await simulate({ seed: 1 });
  const ref = await world.spawn(echo, undefined, { name: "server" });
  for (let i = 0; i < 30; i++) await ref.ask.echo(0);
  const round = ["test asks server: echo(0)", "server replies to test's echo: 0"];
  assert.deepEqual(
    world.story().map((line) => line.replace(/^ *[\d.]+ +/, "")),
    [...round, "(the last 2 lines repeat 28 more times)", ...round],
  );
});

test("storyPage() draws the failure of everyCrash and rejects other errors", async () => {
  const error = await everyCrash("bell", async (world) => {
    const ref = await world.spawn(echo, undefined, { name: "bell" });
    await ref.ask.echo(1);
    await ref.ask.echo(2);
  }).then(() => assert.fail("passed"), (error) => error);
  assert.match(storyPage(error), /<svg[^]*crash bell/);
  assert.throws(() => storyPage(new Error("other") as never), { code: "invalid_option" });
});
