import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { constants } from "node:os";
import process from "node:process";
import { describe, test } from "node:test";
import { fileURLToPath } from "node:url";
import { createSystem, RUNTIME } from "../../../src/actor.ts";
import { fixture } from "./support.ts";

/** Sends each signal once the program has printed its cue. Returns the program's end and output. */
async function signal(mode: string, cues: Record<string, NodeJS.Signals> = { ready: "SIGTERM" }) {
  const runtime = RUNTIME === "deno" ? ["run", "-A", "--no-check"] : [];
  const program = fileURLToPath(fixture("stops_on_signals.ts"));
  const child = spawn(process.execPath, [...runtime, program, mode]);
  const waiting = Object.entries(cues);
  let output = "";
  for (const stream of [child.stdout, child.stderr]) {
    stream.on("data", (text) => {
      output += text;
      // After `child.kill()`, Deno reports that signal as the end of the child, however it ends.
      if (waiting[0] && output.includes(waiting[0][0])) process.kill(child.pid, waiting.shift()[1]);
    });
  }
  const [code, name] = await once(child, "close");
  return { end: name ?? code, output };
}

/** Deno handles a raised signal on another thread, so the process can exit with its code first. */
function assertEndedBy(end: string | number, name: NodeJS.Signals): void {
  if (RUNTIME !== "deno" || end !== 128 + constants.signals[name]) assert.equal(end, name);
}

describe("shutdownOnSignals", { concurrency: 2, skip: process.platform === "win32" }, () => {
  for (const name of ["SIGTERM", "SIGINT"] as const) {
    test(`stops every system before ${name} ends the process`, async () => {
      const { end, output } = await signal("plain", { ready: name });
      assert.match(output, /quick stopped[^]*slow stopped\n$/);
      assertEndedBy(end, name);
    });
  }

  test("ends the process at once on a second signal", async () => {
    const { end, output } = await signal("hanging", { ready: "SIGTERM", stopping: "SIGTERM" });
    assert.doesNotMatch(output, /slow stopped|did not stop|exited before/);
    assert.equal(end, 143);
  });

  const skip = RUNTIME === "deno" && "Deno ignores the order that prependListener() requests";
  test("ignores the copy of the signal that another listener raises", { skip }, async () => {
    assert.match((await signal("raising")).output, /slow stopped/);
  });

  test("stops a system that is still starting", async () => {
    const { end, output } = await signal("starting");
    assert.match(output, /slow stopped/);
    assertEndedBy(end, "SIGTERM");
  });

  test("removes its listeners after an ordinary shutdown", async () => {
    const { end, output } = await signal("stopped");
    assert.match(output, /ready 0\n$/);
    assert.equal(end, "SIGTERM");
  });

  test("leaves the exit to another listener", async () => {
    const { end, output } = await signal("listening");
    assert.match(output, /slow stopped/);
    assert.equal(end, 0);
  });

  test("reports a listener that exits before the shutdown has finished", async () => {
    assert.match((await signal("exiting")).output, /exited before shutdownOnSignals/);
  });

  test("must be a boolean", async () => {
    await assert.rejects(createSystem({ shutdownOnSignals: "SIGTERM" }), /true or false/);
  });
});
