import assert from "node:assert/strict";
import process from "node:process";
import { it } from "node:test";
import { actor, child, createSystem, supervisor } from "../../../src/mod.ts";
import { SLOW_MODULE } from "./fixtures/slow_module.ts";

it("a shutdown stops the siblings of a restarting child whose module is still loading", async (t) => {
  let cleanedWith;
  const writer = actor((ctx) => {
    ctx.onTerminate(({ kind }) => void (cleanedWith = kind));
    return {};
  });
  const start = SLOW_MODULE;
  const root = supervisor({}, [
    child({ id: "writer", start: writer }),
    child({ id: "consumer", name: "consumer", start, placement: "thread", shutdown: 50 }),
  ]);
  const system = await createSystem({ root, onCrash: false });
  process.env.SERVICE_IS_DOWN = "true";
  t.after(() => delete process.env.SERVICE_IS_DOWN);
  const restart = new Promise((resolve) => system.on("supervisor.restart", resolve));
  await system.kill(await system.registry.whereis("consumer"));
  await restart;
  await system.shutdown();
  assert.equal(cleanedWith, "shutdown");
});
