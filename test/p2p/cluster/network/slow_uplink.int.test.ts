// A holder learns the backlog of its line from a real connection.

import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { test } from "node:test";
import { createCluster } from "../../../../src/mod.ts";
import { PASSPHRASE } from "../../../distributed/net/processes.ts";
import { createFiles, FOLDER, MIB } from "../../../support/crowd.ts";
import { eventually } from "../../../support/eventually.ts";
import { Line } from "../../../support/line.ts";
import { tempDir } from "../../../support/temp_dir.ts";

async function findFreeAddress(): Promise<string> {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address() as AddressInfo;
  await once(server.close(), "close");
  return `127.0.0.1:${port}`;
}

test("a holder keeps requests in its queue while a connection has unsent data", async () => {
  await using dir = await tempDir();
  const listen = await findFreeAddress();
  using line = await Line.open(listen, { bytesPerSecond: 30_000, roundTripMs: 10 });
  await using north = await createCluster({
    peers: 1,
    machine: "north",
    profile: "wan",
    folder: `${dir.path}/north`,
    files: { "north-1": createFiles(2 * MIB, 1) },
    network: { listen, announce: [line.address], passphrase: PASSPHRASE },
  });
  await using south = await createCluster({
    peers: 1,
    machine: "south",
    profile: "wan",
    folder: `${dir.path}/south`,
    network: { join: [line.address], passphrase: PASSPHRASE, learner: true },
  });
  await south.tracker({ timeout: 60_000 });
  const before = line.toClients.deliveredBytes;
  south.peer(1).download(`${FOLDER}/0`).catch(() => {});
  const carried = (): number => line.toClients.deliveredBytes - before;
  await eventually("file data on the line", () => carried() > 30_000, { timeoutMs: 60_000 });
  const { sent } = await north.peer(1).status();
  // Only a stalled test lets a whole chunk cross. The sender's window is far smaller than a chunk.
  assert.ok(sent!.chunks <= 1 + Math.round(carried() / (MIB / 4)), `${sent!.chunks} chunks`);
});
