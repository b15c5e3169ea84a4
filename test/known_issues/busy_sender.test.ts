import assert from "node:assert/strict";
import { actor } from "../../src/actor.ts";
import { Processes } from "../distributed/net/simulated_processes.ts";
import { knownIssue } from "../support/known_issue.ts";

const TELLS = 12_000;

knownIssue("A disconnect cannot count the tells of a blocked thread", {
  failsWith: /did not count the lost tells/,
}, async () => {
  using processes = new Processes();
  let [heard, reported] = [0, 0];
  const server = await processes.start("server");
  await server.system.spawn(actor(() => ({ say: () => void heard++ })), undefined, {
    name: "chat.server",
  });
  const script = await processes.start("script", ["server:1"]);
  script.system.on("tell.undelivered", ({ data }) => void (reported += data.count));
  await script.system.registry.waitFor("chat.server");
  processes.network.latency = 100;
  const sender = actor((ctx) => ({
    async run() {
      const log = await ctx.registry.waitFor<{ say(): void }>("chat.server");
      for (let i = 0; i < TELLS; i++) log.tell.say();
    },
  }));
  await (await script.spawnInThread(sender, "sender")).ask.run();
  await processes.advance(20);
  script.controls.hang("sender");
  await script.gateway.ask.leave();
  assert.equal(reported, TELLS - heard, "the disconnect did not count the lost tells");
});
