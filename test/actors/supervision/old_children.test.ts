import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { actor, child, supervisor } from "../../../src/actor.ts";
import { CrashReports } from "../../../src/actors/runtime/core/events/crash_reports.ts";
import { simulate } from "../../../src/testing.ts";

const helper = actor(() => ({ ping: () => "pong" }));

interface Service {
  reload(): void;
  ping(): string;
}

/** Starts a supervised service that spawns a helper, and collects the crash reports. */
async function startService(
  options: { name?: string; link?: "with_parent" | false; placement?: "thread" },
  placement: "local" | "thread" = "local",
) {
  const start = actor(async (ctx): Promise<Service> => {
    await ctx.spawn(helper, undefined, options);
    return { reload: () => ctx.stop(), ping: () => "pong" };
  });
  const reports: string[] = [];
  const reporter = new CrashReports((report) => void reports.push(report));
  const world = await simulate({ seed: 1, onEvent: (event) => reporter.handleEvent(event) });
  const children = [child({ id: "service", name: "service", start, placement })];
  const parent = await world.spawn(supervisor({ intensity: 5 }, children));
  const service = world.registry.via<Service>("service");
  async function reload(): Promise<string> {
    service.tell.reload();
    await world.advance(1_000);
    return reports.join("\n");
  }
  const { ask } = parent;
  return { world, reports, service, ask, reload, [Symbol.asyncDispose]: () => world.close() };
}

const WARNING = /"service" restarts while its old children still run: \S+\. .*"with_parent"/;

describe("the restart of an actor that stopped gracefully", () => {
  it("warns about its old children, and names the remedy", async () => {
    await using local = await startService({});
    assert.match(await local.reload(), WARNING);
    await using threaded = await startService({ placement: "thread" }, "thread");
    assert.match(await threaded.reload(), WARNING);
  });

  it("warns after terminateChild() and restartChild()", async () => {
    await using started = await startService({});
    await started.ask.terminateChild("service");
    assert.deepEqual(started.reports, []);
    await started.ask.restartChild("service");
    await started.world.advance(1_000);
    assert.match(started.reports.join("\n"), WARNING);
  });

  it("names the remedy if an old child's name makes the start fail", async () => {
    await using started = await startService({ name: "helper" });
    assert.match(
      await started.reload(),
      /failed to restart: .*"helper" is already registered .* before its restart\. .*"with_parent"/,
    );
  });

  it("does not warn about children that exit with it, or that are detached on purpose", async () => {
    for (
      const [options, placement] of [
        [{ name: "helper", link: "with_parent" }, "local"],
        [{ name: "helper" }, "thread"],
        [{ link: false }, "local"],
      ] as const
    ) {
      await using started = await startService(options, placement);
      assert.doesNotMatch(await started.reload(), /old children/);
      assert.equal(await started.service.ask.ping(), "pong");
    }
  });
});
