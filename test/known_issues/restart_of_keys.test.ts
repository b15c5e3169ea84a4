import assert from "node:assert/strict";
import { actor, child, keyed, supervisor } from "../../src/actor.ts";
import { simulate } from "../../src/testing.ts";
import { knownIssue } from "../support/known_issue.ts";

knownIssue(
  "A tell can overtake an ask while a supervisor restarts all keys",
  { failsWith: /handled as tell, ask/ },
  async () => {
    const handled = [];
    const start = actor((ctx) => {
      ctx.onTerminate(() => ctx.sleep(100));
      return { ping() {}, note: (kind) => void handled.push(kind) };
    });
    const root = supervisor({ strategy: "rest_for_one" }, [
      child({ id: "sibling", name: "sibling", start: actor(() => ({})) }),
      keyed({ name: "key", start }),
    ]);
    await using world = await simulate({ seed: 1, root });
    const ref = world.registry.via("key/1");
    await ref.ask.ping();
    await world.system.kill(await world.registry.waitFor("sibling"));
    await world.advance(50);
    const reply = ref.ask.note("ask");
    ref.tell.note("tell");
    await reply;
    await world.advance(1_000);
    assert.deepEqual(handled, ["ask", "tell"], `handled as ${handled.join(", ")}`);
  },
);
