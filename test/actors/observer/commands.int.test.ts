import assert from "node:assert/strict";
import { existsSync, statSync } from "node:fs";
import { join } from "node:path";
import process from "node:process";
import { test } from "node:test";
import { createSystem } from "../../../src/actor.ts";
import { connectToProcess } from "../../../src/cli/control/discovery.ts";
import { RemoteSystem } from "../../../src/cli/control/remote_system.ts";
import { eventually } from "../../support/eventually.ts";
import { ON_WINDOWS } from "../../support/system.ts";
import { createSandbox, type Sandbox } from "./processes.ts";

const SHOP = { observe: { name: "shop" } };

async function connect({ folder }: Sandbox): Promise<RemoteSystem> {
  const remote = await connectToProcess({ XDG_RUNTIME_DIR: folder }, undefined);
  assert.ok(remote instanceof RemoteSystem);
  return remote;
}

async function listPrograms(sandbox: Sandbox): Promise<string[]> {
  const { systems = [] } = JSON.parse((await sandbox.troupe("ps", "--json")).stdout);
  return systems.map(({ name }: { name: string }) => name);
}

test("a system listens only if the option or the environment enables the observer", async () => {
  await using sandbox = await createSandbox();
  await sandbox.startSystem({});
  await sandbox.startSystem({ observe: false }, { TROUPE_OBSERVE: "1" });
  assert.equal(existsSync(join(sandbox.folder, "troupe")), false);

  await sandbox.startSystem({}, { TROUPE_OBSERVE: "1" });
  await sandbox.startSystem({ observe: true });
  assert.deepEqual(await listPrograms(sandbox), ["program", "program-2"]);
  assert.match((await sandbox.troupe("ps")).stdout, /^program-2 +read-only /m);
  assert.match((await sandbox.troupe("tree")).stderr, /2 programs are running/);
  if (!ON_WINDOWS) {
    assert.equal(statSync(join(sandbox.folder, "troupe/program.sock")).mode & 0o777, 0o600);
  }
});

test("createSystem() rejects an invalid observe option", async () => {
  for (
    const observe of [
      "yes",
      1,
      {},
      { storedKeys: true },
      { name: "../shop" },
      { name: "x".repeat(41) },
    ]
  ) {
    await assert.rejects(createSystem({ observe } as never), { code: "invalid_option" });
  }
});

test("tree names a stuck key that has no backlog, and hides the idle keys", async () => {
  await using sandbox = await createSandbox();
  await (await sandbox.startSystem(SHOP)).command("blockKey");
  await eventually("the stuck key", async () => {
    const { stdout } = await sandbox.troupe("tree");
    return stdout.match(/user\/\S+/g)?.join() === "user/*,user/stuck";
  });
});

test("tree and events show an observed system without the contents of messages", async () => {
  await using sandbox = await createSandbox();
  const program = await sandbox.startSystem(SHOP);
  for (const command of ["fail", "emit", "queue"]) await program.command(command);

  const tree = await eventually("the queued messages and the restart", async () => {
    const { stdout } = await sandbox.troupe("tree");
    return /cart +worker +busy +3 .* wait\(\) \d/.test(stdout) && /<img.* 0 +1 /.test(stdout) &&
      stdout;
  });
  assert.match(tree, /^ {4}a\/b +worker/m);
  const events = (await sandbox.troupe("events", "shop")).stdout;
  assert.match(events, /actor\.exited +<img.*<b>boom<\/b>/);
  assert.match(
    (await sandbox.troupe("events", "--type", "shop")).stdout,
    /^\S+ +shop\.sold +cart +price=10\n$/,
  );

  await using remote = await connect(sandbox);
  const everything = [
    (await sandbox.troupe("events", "--json")).stdout,
    (await sandbox.troupe("tree", "--json")).stdout,
    JSON.stringify(await remote.snapshot()),
  ].join();
  assert.match(everything, /at Object\.fail/);
  assert.doesNotMatch(everything, /s3cret/);
});

test("a system without faults: true is read-only, and down leaves it running", async () => {
  await using sandbox = await createSandbox();
  await sandbox.startSystem(SHOP);
  const crash = await sandbox.troupe("crash", "cart");
  assert.equal(crash.code, 2);
  assert.match(crash.stderr, /read-only[^]*faults: true/);
  assert.match((await sandbox.troupe("down", "shop")).stderr, /shop is an actor system/);
  assert.equal((await sandbox.troupe("down", "--all")).code, 0);
  await using remote = await connect(sandbox);
  assert.equal((await remote.snapshot()).crashes, 0);
});

test("crash accepts a name, a child ID or an actor ID, and the snapshot shows the restart", async () => {
  await using sandbox = await createSandbox();
  await sandbox.startSystem({ ...SHOP, faults: true });
  await using remote = await connect(sandbox);
  const find = async (label: string) =>
    (await remote.snapshot()).actors.find((actor) => actor.label === label);
  const restarted = (label: string, restarts: number) =>
    eventually(`restart ${restarts} of ${label}`, async () => {
      const actor = await find(label);
      return actor?.restarts === restarts && actor.id !== undefined && actor;
    });

  const first = await restarted("cart", 0);
  assert.equal((await sandbox.troupe("crash", "shop/cart")).stdout, `crashed cart (${first.id})\n`);
  const second = await restarted("cart", 1);
  assert.equal(second.key, first.key);
  assert.equal((await sandbox.troupe("crash", second.id!)).code, 0);
  await restarted("cart", 2);
  const workers = (await remote.snapshot()).actors.filter(({ depth }) => depth === 2);
  assert.equal(workers.at(-3)?.label, "cart", "a restart must not move the row");

  assert.equal((await sandbox.troupe("crash", "a/b")).code, 0);
  await eventually("the backoff", async () => (await find("a/b"))?.state === "restarting");
  const { incidents } = await remote.snapshot();
  assert.deepEqual(
    incidents.slice(-3).map(({ kind, subject }) => `${kind} ${subject}`),
    ["injected a/b", "crash a/b", "restart a/b"],
  );

  assert.match((await sandbox.troupe("tree")).stdout, /^ {4}a\/b +worker +restarting /m);

  assert.equal((await sandbox.troupe("crash", "troupe.registry")).code, 0);
  await restarted("troupe.registry", 1);

  assert.match((await sandbox.troupe("crash", "carts")).stderr, /Did you mean "cart"\?/);
  assert.match((await sandbox.troupe("crash", "system")).stderr, /would shut down the system/);
  assert.match((await sandbox.troupe("crash", "cart", "--hold")).stderr, /only the name/);
  assert.equal((await remote.snapshot()).crashes, 4);
});

test("shutdown() removes the socket and disconnects viewers, and the program exits", async () => {
  await using sandbox = await createSandbox();
  const program = await sandbox.startSystem(SHOP);
  await using remote = await connect(sandbox);
  await program.command("shutdown");
  assert.equal(existsSync(join(sandbox.folder, "troupe/shop.sock")), false);
  await remote.closed;
  program.child.stdin!.end();
  assert.equal(await program.exited, 0);
});

test("a restarted program takes over the name of its killed predecessor", async () => {
  await using sandbox = await createSandbox();
  const killed = await sandbox.startSystem(SHOP);
  killed.child.kill("SIGKILL");
  await killed.exited;
  await sandbox.startSystem(SHOP);
  assert.deepEqual(await listPrograms(sandbox), ["shop"]);
});

test("createCluster({ observe }) exposes the actors of the cluster read-only", async () => {
  await using sandbox = await createSandbox();
  await sandbox.start("./fixtures/cluster.ts");
  assert.match((await sandbox.troupe("tree", "library")).stdout, /peer-1/);
  assert.match((await sandbox.troupe("ps")).stdout, /^library +read-only /m);
});

test("the example shop is observable, and shuts down on SIGTERM", {
  skip: ON_WINDOWS && "Windows has no SIGTERM handlers",
}, async () => {
  await using sandbox = await createSandbox();
  const shop = await sandbox.start("../../../examples/shop/main.ts");
  await using remote = await connect(sandbox);
  assert.deepEqual([remote.info.name, remote.info.faults], ["shop", true]);
  await eventually("a mail", async () => {
    const { actors } = await remote.snapshot();
    return actors.some(({ label, handled }) => label === "mailer" && handled > 0);
  });
  // On Deno, child.kill() reports the signal as the cause of the exit even if the child handles it.
  process.kill(shop.child.pid!, "SIGTERM");
  assert.equal(await shop.exited, 0);
});
