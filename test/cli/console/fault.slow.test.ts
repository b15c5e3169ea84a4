import assert from "node:assert/strict";
import { test } from "node:test";
import { LocalFaultCommands } from "../../../src/cli/faults/fault_commands.ts";
import { FAULT_WORDS } from "../../../src/cli/faults/arguments.ts";
import { fault } from "../../../src/cli/console/commands/faults.ts";
import type { SessionOptions } from "../../../src/cli/console/session.ts";
import { ConsoleSession } from "../../../src/cli/console/session.ts";
import { createCluster } from "../../../src/p2p/cluster/mod.ts";

/** A console at peer-1 of three simulated peers. */
async function open() {
  const cluster = await createCluster({ runtime: "simulation", seed: 1, peers: 3 });
  await cluster.tracker();
  const faultCommands = new LocalFaultCommands(cluster);
  const printed: string[] = [];
  const told: Record<string, unknown>[] = [];
  cluster.on("*", ({ kind, data }) => void (kind.startsWith("fault.") && told.push(data)));
  const print = (text: string): void => void printed.push(text);
  const notes: string[] = [];
  const note = (text: string): void => void notes.push(text);
  const session = new ConsoleSession(
    { cluster, faultCommands, print, note, region: { columns: 80 } } as unknown as SessionOptions,
  );
  return {
    cluster,
    faultCommands,
    told,
    notes,
    async type(line: string): Promise<string | undefined> {
      await fault.run(session, line.split(" ").filter(Boolean), new AbortController().signal);
      return printed.pop();
    },
    [Symbol.asyncDispose]: () => cluster.close(),
  };
}

for (
  const [line, printed, told] of [
    ["slow 2 by 5ms for 2s", "slow of peer-2 for 2.00 s", { peer: "peer-2", ms: 5 }],
    ["disk full slow 20ms", "disk of peer-1", { peer: "peer-1", full: true, slow: 20 }],
    ["CLOCK 2,3 rate 1.1 skew -2s", "clock of peer-2 peer-3", { rate: 1.1, skew: -2_000 }],
    ["pause 3 asleep", "pause of peer-3", { peer: "peer-3", asleep: true }],
    ["link 1 to 2 drop 10%", "link of peer-1", { from: ["peer-1"], to: ["peer-2"], loss: 0.1 }],
    ["partition 2 isolate", "partition of peer-2", { blocked: true }],
    ["partition groups 1/rest", "partition", { blocked: true }],
    ["crash throw 3 hold", "crash of peer-3", { peer: "peer-3", how: "throw" }],
    ["bandwidth 2 up 1MiB/s down 500kB/s", "bandwidth of peer-2", { up: 2 ** 20, down: 500_000 }],
    ["tear 2", "tear of peer-2", { peer: "peer-2" }],
    ["timers spread", "timers of peer-1 peer-2 peer-3", { how: "spread" }],
    ["registry hold", "registry", { peers: [] }],
  ] as const
) {
  test(`fault ${line}`, async () => {
    await using console = await open();
    assert.equal(await console.type(line), printed);
    assert.deepEqual({ ...console.told[0], ...told }, console.told[0]);
  });
}

test("fault bandwidth rejects a unit that can mean bits or bytes", async () => {
  await using console = await open();
  await assert.rejects(console.type("bandwidth 2 up 512kb/s down 1MB/s"), /512kb\/s/);
});

test("fault resign targets the tracker, and fault without arguments lists all faults", async () => {
  await using console = await open();
  const { tracker } = await console.cluster.tracker();
  assert.equal(await console.type("resign"), `resign of ${tracker}`);
  const heads = (await console.type(""))?.match(/^\S+/gm);
  assert.deepEqual(heads, FAULT_WORDS);
});

test("fault names an invalid argument and injects nothing", async () => {
  await using console = await open();
  for (
    const [line, why] of [
      ["melt 2", /Unknown fault "melt"\. Expected one of crash, restart, /],
      ["slow 2", /slow takes by <time>, for <time>/],
      ["slow 2 by much", /by is "much", expected a time/],
      ["slow 9 by 5ms", /Unexpected argument "9"\. Expected a peer, by <time>/],
      ["bandwidth 2 up 8Mb/s", /up is "8Mb\/s", expected a rate/],
      ["wipe 2 for 2s", /wipe is instantaneous/],
      ["pause for 2", /Expected a duration with a unit/],
    ] as const
  ) await assert.rejects(console.type(line), why);
  assert.deepEqual(console.told, []);
});

test("a peer that is held down is not restarted when an earlier timed crash expires", async () => {
  await using console = await open();
  const { cluster, faultCommands } = console;
  await console.type("crash 2 for 20s");
  await cluster.restart(2);
  await faultCommands.crash("2", "terminate", { hold: true });
  await cluster.world.advance(30_000);
  assert.equal(cluster.view()[1]?.up, false);
});
