import assert from "node:assert/strict";
import { test } from "node:test";
import { openControl } from "../../../src/cli/control/server.ts";
import { createCluster } from "../../../src/mod.ts";
import { tempDir } from "../../support/temp_dir.ts";
import { run } from "../fake_io.ts";

for (
  const [line, printed] of [
    ["stop 2", /^stopped peer-2$/m],
    ["restart all", /^restarted peer-\d, peer-\d, peer-\d\ntracker is /m],
    ["partition 1, 2 one-way for 10s", /^partitioned .* for 10/m],
    ["timers spread 2,3", /^timers of peer-2, peer-3: spread$/m],
    ["fault slow 2 by 5ms", /^slow of peer-2$/m],
    ["tree", /^ACTOR +KIND/m],
  ] as const
) {
  test(`the shell and the console both accept: ${line}`, async () => {
    for (const argv of [line.split(" "), ["attach", "3"]]) {
      await using dir = await tempDir();
      const env = { XDG_RUNTIME_DIR: dir.path, XDG_STATE_HOME: dir.path };
      await using cluster = await createCluster({ runtime: "simulation", seed: 1, peers: 3 });
      await cluster.tracker();
      await using _control = await openControl({
        env,
        name: "otter",
        runtime: "node 20",
        cluster,
        startedAt: Date.now(),
        down() {},
      });
      const { code, stdout, stderr } = await run(argv, { cwd: dir.path, env, stdin: `${line}\n` });
      assert.equal(code, 0, stderr);
      assert.match(stdout, printed);
    }
  });
}
