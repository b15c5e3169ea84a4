import assert from "node:assert/strict";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { RemoteCluster } from "../../../../src/cli/control/remote_cluster.ts";
import { type MachineProcess, machineProcess } from "../../../distributed/net/processes.ts";
import { eventually } from "../../../support/eventually.ts";
import { tempDir } from "../../../support/temp_dir.ts";

test("search() and download() succeed while the tracker's process is suspended", async () => {
  await using dir = await tempDir();
  const machines = new Map<string, MachineProcess>();
  try {
    for (const name of ["a", "b", "c"]) {
      const [peer, first] = [`${name}-1`, machines.get("a-1")];
      const shared = join(dir.path, `shared-${name}`);
      mkdirSync(shared);
      writeFileSync(join(shared, `${peer}.txt`), peer);
      const place = ["--listen=127.0.0.1:0", ...first ? ["--join", ...first.listens] : []];
      const options = [`--name=${name}`, "--peers=1", "--profile=lan", `--share=${shared}`];
      machines.set(peer, await machineProcess(dir.path, [...options, "--quiet", ...place]));
    }
    const tracker = await eventually("three voters with their files", async () => {
      await using cluster = await RemoteCluster.connect(machines.get("a-1")!.socket);
      const { tracker } = await cluster.tracker({ timeout: 30_000 });
      const { voters, catalogue } = await cluster.peer(tracker).status();
      return voters.length === 3 && catalogue?.files === 3 && tracker;
    }, { timeoutMs: 90_000, intervalMs: 200 });
    const [user = "", owner = ""] = [...machines.keys()].filter((peer) => peer !== tracker);
    await using cluster = await RemoteCluster.connect(machines.get(user)!.socket);
    const [peer, file] = [cluster.peer(user), `${owner}.txt`];

    using _asleep = machines.get(tracker)!.sleep();
    const [found, { path }] = await Promise.all([peer.search(file), peer.download(file)]);
    assert.equal(found.length, 1);
    assert.equal(readFileSync(path, "utf8"), owner);
  } finally {
    await Promise.all([...machines.values()].map((machine) => machine.kill()));
  }
});
