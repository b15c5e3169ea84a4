// A peer serves only what its owner shares now.
import assert from "node:assert/strict";
import { mkdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { describe, it } from "node:test";
import { formatRefused } from "../../../src/cli/text/files.ts";
import { eventually } from "../../support/eventually.ts";
import { testCluster } from "./support.ts";

/** Starts a peer that shares an empty folder. Names are relative to its temporary folder. */
async function startPeer() {
  const running = await testCluster({}, { peers: 1, profile: "crowd", watch: true });
  const { cluster } = running;
  const peer = cluster.peer(1);
  const top = dirname(dirname(cluster.folders(1).shared));
  const at = (name: string): string => join(top, name);
  const served = async (): Promise<string[]> =>
    (await peer.refresh()).files.map(({ name }) => name);
  function write(files: Readonly<Record<string, string>>): void {
    for (const [name, text] of Object.entries(files)) {
      mkdirSync(dirname(at(name)), { recursive: true });
      writeFileSync(at(name), text);
    }
  }
  return { ...running, peer, at, served, write };
}

describe("the files that a peer serves", () => {
  it("exclude the logs and keys of every run", async () => {
    await using running = await startPeer();
    const { peer, at, served, write } = running;
    write({ "run/machine": "key", "run/notes": "", ".troupe/machines/desk/machine": "key" });
    const shares = { "": ["run/notes"], "run": ["notes"], "run/logs": [], ".troupe": [] };
    for (const [share, names] of Object.entries(shares)) {
      await peer.share(at(share));
      assert.deepEqual(await served(), names);
      await peer.unshare(at(share));
    }
  });

  it("follow the rules of each nested share, in either order", async () => {
    await using running = await startPeer();
    const { peer, at, served, write } = running;
    write({ "work/.troupeignore": ".troupeignore\nsite/draft", "work/site/.troupeignore": ".*" });
    write({ "work/site/.env": "", "work/site/draft": "", "work/site/page": "" });
    for (const shares of [["work", "work/site"], ["work/site", "work"]]) {
      for (const share of shares) await peer.share(at(share));
      assert.deepEqual(await served(), ["draft", "page", "site/page"]);
      for (const share of shares) await peer.unshare(at(share));
    }
  });

  it("stay unshared after a restart, whatever the spelling, even if another folder is missing", async () => {
    await using running = await startPeer();
    const { cluster, peer, at, served, write } = running;
    write({ "photos/a.jpg": "", "films/b.mp4": "" });
    symlinkSync("photos", at("link"));
    for (const share of ["photos", "link", "photos/", "films"]) await peer.share(at(share));
    await peer.unshare(at("link"));
    renameSync(at("shared"), at("away"));
    assert.match((await peer.unshare(at("films"))).refused[0]!.why, /does not exist/);
    renameSync(at("away"), at("shared"));
    await cluster.restart(1);
    assert.deepEqual(await served(), []);
  });

  it("include a single file that returns, but never a folder in its place", async () => {
    await using running = await startPeer();
    const { cluster, peer, at, served, write } = running;
    write({ "report": "" });
    await peer.share(at("report"));
    rmSync(at("report"));
    write({ "report/secret": "" });
    assert.deepEqual(await served(), []);
    await cluster.restart(1);
    assert.deepEqual(await served(), []);
    assert.match((await peer.status()).refused!.entries[0]!.why, /a folder has replaced/);
    rmSync(at("report"), { recursive: true });
    await cluster.restart(1);
    assert.deepEqual(await served(), []);
    write({ "report": "" });
    assert.deepEqual(await served(), ["report"]);
  });

  it("include the current target of a shared symlink, under the symlink's name", async () => {
    await using running = await startPeer();
    const { peer, at, write } = running;
    write({ "v1.pdf": "1", "new/v2.pdf": "22" });
    const sizes = async () => (await peer.refresh()).files.map(({ name, size }) => [name, size]);
    symlinkSync("v1.pdf", at("latest.pdf"));
    await peer.share(at("latest.pdf"));
    assert.deepEqual(await sizes(), [["latest.pdf", 1]]);
    rmSync(at("latest.pdf"));
    symlinkSync("new/v2.pdf", at("latest.pdf"));
    assert.deepEqual(await sizes(), [["latest.pdf", 2]]);
    rmSync(at("latest.pdf"));
    assert.deepEqual(await sizes(), []);
  });

  it("exclude names that are unsafe, with one notice and a list in the status", async () => {
    await using running = await startPeer();
    const { peer, at, served, write } = running;
    for (let i = 0; i < 12; i++) write({ [`music/${i} AC\\DC/song`]: "" });
    await peer.share(at("music"));
    assert.deepEqual(await served(), []);
    const notices = running.events.filter(({ kind }) => kind === "files.refused");
    assert.deepEqual(notices.map(({ data }) => data["count"]), [12]);
    assert.match(formatRefused(await peer.status()).join(), /"0 AC.+DC": .*backslash.*2 more/);
    await peer.unshare(at("music"));
    assert.equal((await peer.status()).refused, undefined);
  });

  it("follow the changing rules of a divided folder", async () => {
    await using running = await startPeer();
    const { peer, served, write } = running;
    write({ "shared/.troupeignore": ".env\n/peer-1/a\n/b" });
    for (const name of [".env", "a", "b", "lost+found/c"]) running.share("peer-1", name, "");
    assert.deepEqual(await served(), ["b"]);
    write({ "shared/.troupeignore": "*" });
    await eventually("the new rules", async () => (await peer.files()).length === 0);
  });
});
