import assert from "node:assert/strict";
import { test } from "node:test";
import type { NetworkOptions } from "../../../../src/mod.ts";
import { eventually } from "../../../support/eventually.ts";
import { freePort } from "../../../support/free_port.ts";
import { tempDir } from "../../../support/temp_dir.ts";
import { type TestCluster, testCluster } from "../support.ts";

const oldPassphrase = "the first passphrase";

function start(machine: string, options: Partial<NetworkOptions>): Promise<TestCluster> {
  const network = { passphrase: "the second passphrase", listen: "127.0.0.1:0", ...options };
  return testCluster({}, { machine, peers: 1, profile: "wan", network });
}

/** Joins the network of `host`, and leaves it again. */
async function visit(host: TestCluster, options: Partial<NetworkOptions>): Promise<void> {
  const join = host.cluster.place!.addresses;
  await using _guest = await start("guest", { join, learner: true, ...options });
}

test("the old passphrase is accepted only for oldPassphraseFor", async () => {
  await using patient = await start("host", { oldPassphrase, oldPassphraseFor: 600_000 });
  await visit(patient, { passphrase: oldPassphrase });
  await using strict = await start("host", { oldPassphrase, oldPassphraseFor: 1 });
  await assert.rejects(visit(strict, { passphrase: oldPassphrase }), /passphrase/);
});

test("a restart does not extend the period of the old passphrase", async (t) => {
  await using dir = await tempDir();
  const restart = (options: Partial<NetworkOptions>) => {
    const network = { passphrase: "the second passphrase", listen: "127.0.0.1:0", ...options };
    return testCluster(
      {},
      { machine: "host", peers: 1, profile: "wan", folder: dir.path, network },
    );
  };
  const [changed, stale] = [{ oldPassphrase }, { passphrase: oldPassphrase }];
  await (await restart(stale))[Symbol.asyncDispose]();
  const now = Date.now;
  const twoDaysAgo = t.mock.method(Date, "now", () => now() - 2 * 86_400_000);
  await (await restart(changed))[Symbol.asyncDispose]();
  twoDaysAgo.mock.restore();
  for (const options of [changed, {}, changed]) {
    await using host = await restart(options);
    await assert.rejects(visit(host, stale), /passphrase/);
  }
  await using extended = await restart({ oldPassphrase, oldPassphraseFor: 3 * 86_400_000 });
  await visit(extended, stale);
});

test("requireUnusedName keeps a machine from replacing an absent member", async () => {
  await using host = await start("host", {});
  await visit(host, { requireUnusedName: true });
  await eventually(
    "the guest's exit",
    () => host.events.some(({ kind }) => kind === "machine.down"),
  );
  await assert.rejects(visit(host, { requireUnusedName: true }), { problem: "name_taken" });
  await visit(host, {});
});

test("announce adds to the addresses of a machine", async () => {
  const port = await freePort();
  const [listen, announce] = [`127.0.0.1:${port}`, `localhost:${port}`];
  await using host = await start("host", { listen, announce });
  assert.deepEqual(host.cluster.place!.addresses, [announce, listen]);
});
