import assert from "node:assert/strict";
import { test } from "node:test";
import { openControl } from "../../../src/cli/control/server.ts";
import { createCluster } from "../../../src/mod.ts";
import { tempDir } from "../../support/temp_dir.ts";
import { run } from "../fake_io.ts";

const SCRIPT = [
  ["tree", /^ACTOR +KIND/m],
  ["restart all", /^restarted peer-\d, peer-\d, peer-\d$/m],
  ["election 2 --win", /^tracker is peer-2, epoch \d+$/m],
  ["crash 2 throw", /^crashed peer-2 \(throw\), it was tracker.*\ntracker is peer-\d, epoch/m],
  ["restart 2", /^restarted peer-2$/m],
  ["timers spread 2,3", /^timers of peer-2, peer-3: spread$/m],
  ["fault slow 2 by 5ms", /^slow of peer-2$/m],
  ["stop 2", /^stopped peer-2$/m],
  ["partition 1, 2 one-way for 10s", /^partitioned .* for 10/m],
] as const;

for (const place of ["shell", "console"]) {
  test(`the ${place} accepts the common words for faults and for tree`, async () => {
    await using dir = await tempDir();
    await dir.write("shared/peer-1/a.txt", "a");
    const env = { XDG_RUNTIME_DIR: dir.path, XDG_STATE_HOME: dir.path };
    await using cluster = await createCluster({
      peers: 3,
      profile: "lan",
      shared: `${dir.path}/shared`,
      folder: `${dir.path}/run`,
    });
    await using _control = await openControl({
      env,
      name: "otter",
      runtime: "node 26",
      cluster,
      startedAt: Date.now(),
      down() {},
    });
    for (const [line, printed] of SCRIPT) {
      await cluster.tracker({ timeout: 60_000 });
      const argv = place === "shell" ? line.split(" ") : ["attach", "3"];
      const { code, stdout, stderr } = await run(argv, { cwd: dir.path, env, stdin: `${line}\n` });
      assert.equal(code, 0, stderr);
      assert.match(stdout, printed);
    }
  });
}
