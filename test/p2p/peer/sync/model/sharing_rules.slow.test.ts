// A model-based test of four rules, with two owners, a follower and a peer that downloads:
//
// 1. A peer serves only what its owner shares now.
// 2. A follower loses a copy if, and only if, its owner has deleted or changed the file.
// 3. A download or follow reports success only if it is complete.
// 4. A directory that is replaced on the same disk converges without a confirmation.
//
// `TROUPE_SEEDS` sets the number of seeds, and `TROUPE_FIRST_SEED` the first one.

import assert from "node:assert/strict";
import process from "node:process";
import { test } from "node:test";
import { DiskError } from "../../../../../src/actors/mod.ts";
import { budget } from "../../../../support/budget.ts";
import { FoldersWorld } from "../../../cluster/folders_world.ts";
import { addCreationTimes, patchDisk } from "../patch_disk.ts";
import { FOLDERS, keyOf, Owner, ROOTS } from "./owner.ts";

const SEEDS = Number(process.env["TROUPE_SEEDS"] ?? budget(3, 200));
const FIRST_SEED = Number(process.env["TROUPE_FIRST_SEED"] ?? 1);
const STEPS = 12;
const [FOLLOWER, DOWNLOADER] = [2, 4];
const SETTLE_MS = 8_000;

/** The mode of a directory that cannot be listed. */
const UNREADABLE = 0o300;

class Scenario {
  readonly log: string[] = [];
  readonly #world: FoldersWorld;
  readonly #owners: Owner[];
  #random: number;
  #size = 0;
  /** The files that the follower has had, and that their owner has not deleted or changed. */
  readonly #protected = new Set<string>();

  constructor(world: FoldersWorld, seed: number) {
    this.#world = world;
    this.#owners = [1, 3].map((peer) => new Owner(world, peer));
    this.#random = seed * 7_919;
  }

  #pick<T>(list: readonly T[]): T {
    this.#random = this.#random * 48_271 % 2_147_483_647;
    return list[(this.#random >> 4) % list.length]!;
  }

  #pickPath({ peer }: Owner): string {
    return `${this.#pick(FOLDERS)}/${this.#pick(["both", `a${peer}`, `b${peer}`, `c${peer}.key`])}`;
  }

  async #runOneOf(steps: Record<string, () => unknown>): Promise<void> {
    const [what, run] = this.#pick(Object.entries(steps));
    this.log.push(`  ${what}`);
    await run();
  }

  async start(): Promise<void> {
    await this.#world.pass(100);
    for (const owner of this.#owners) {
      await this.#world.cluster.restart(owner.peer);
      for (let i = 0; i < 5; i++) owner.save(this.#pickPath(owner), ++this.#size);
      // A rebuilt share is recognized by a former file, so these files are never removed.
      for (const folder of ["/s/d", "/t/d"]) {
        owner.save(`${folder}/lasting${++this.#size}`, this.#size);
      }
      await owner.toggleRules(this.#pick(FOLDERS));
      for (const root of new Set([this.#pick(ROOTS), this.#pick(ROOTS)])) {
        await owner.toggleShare(root);
      }
      this.log.push(
        `peer-${owner.peer} shares ${[...owner.shares]} with ${[...owner.files].join(" ")}`,
      );
    }
    await this.#world.pass(SETTLE_MS);
    await this.#world.cluster.peer(FOLLOWER).downloadFolder("d", { follow: true });
    await this.#check();
  }

  // ------------------------------------------------------------ steps

  async step(): Promise<void> {
    const { cluster } = this.#world;
    const owner = this.#pick(this.#owners);
    const [root, folder, path] = [this.#pick(ROOTS), this.#pick(FOLDERS), this.#pickPath(owner)];
    const file = this.#pick(
      [...owner.files.keys(), path].filter((each) => !each.includes("lasting")),
    );
    const deleteWhileStopped = async (): Promise<void> => {
      await cluster.stop(owner.peer);
      await owner.delete(file);
      await cluster.restart(owner.peer);
    };
    this.log.push(`peer-${owner.peer}`);
    await this.#runOneOf({
      [`saves ${path}`]: () => owner.save(path, ++this.#size),
      [`edits ${file}`]: () => owner.save(file, ++this.#size),
      [`deletes ${file}`]: () => this.#expectDeletions(owner, () => owner.delete(file)),
      [`deletes ${file} while stopped`]: () => this.#expectDeletions(owner, deleteWhileStopped),
      [`renames ${file} to ${path}`]: () =>
        this.#expectDeletions(owner, () => owner.rename(file, path)),
      [`toggles the rules of ${folder}`]: () =>
        this.#expectDeletions(owner, () => owner.toggleRules(folder)),
      [`shares or unshares ${root}`]: () => owner.toggleShare(root),
      "shares or unshares the inner folder": () => owner.toggleShare("/s/d"),
      [`loses its cache and ${file}`]: () =>
        this.#world.loseCache(owner.peer, () => owner.delete(file)),
      "sees the follower restart": () => cluster.restart(FOLLOWER),
      [`cannot read ${folder}`]: () => this.#makeUnreadable(owner, folder),
      [`mounts a disk with the same names on ${folder}`]: () => this.#swapDisk(owner, folder),
      [`rebuilds ${folder}`]: () => this.#rebuild(owner, folder, file),
      [`rebuilds the root ${root}`]: () => this.#rebuild(owner, root, file),
      "has an empty directory at /t": () => this.#swapRoot(owner, "/t"),
      "renames a folder to a refused name": () => this.#renameToRefused(owner),
    });
    await this.#check();
  }

  async #expectDeletions(owner: Owner, change: () => Promise<void>): Promise<void> {
    const before = owner.visible();
    await change();
    await this.#world.pass(2 * SETTLE_MS);
    const deleted = before.filter((key) => !owner.visible().includes(key));
    assert.deepEqual(
      this.#copies(FOLLOWER).filter((key) => deleted.includes(key)),
      [],
      "rule 2: not deleted",
    );
  }

  async #makeUnreadable(owner: Owner, folder: string): Promise<void> {
    await owner.disk.direct.setMode!(folder, UNREADABLE);
    // An owner that cannot read a whole share does not know in which folders it has new files.
    if (!owner.shares.has(folder)) owner.save(`${folder}/new${this.#size}`, ++this.#size);
    await this.#endure(owner, { mayLoseCache: true });
    await owner.disk.direct.setMode!(folder, 0o755);
    await owner.handle.refresh();
  }

  async #swapDisk(owner: Owner, folder: string): Promise<void> {
    owner.disk.mount(folder, `card ${++this.#size}`);
    for (const path of owner.files.keys()) {
      if (path.startsWith(`${folder}/`) && !path.endsWith(".key")) {
        owner.disk.put(path, new Uint8Array(++this.#size));
      }
    }
    await this.#endure(owner, { mayLoseCache: false });
    owner.disk.mount(folder);
    await owner.handle.refresh();
  }

  async #rebuild(owner: Owner, folder: string, dropped: string): Promise<void> {
    const { cluster } = this.#world;
    await this.#expectDeletions(owner, async () => {
      for (const path of owner.files.keys()) {
        if (!path.startsWith(`${folder}/`)) continue;
        if (path === dropped) owner.files.delete(path);
        else if (this.#pick([true, false])) owner.files.set(path, ++this.#size);
      }
      await this.#runOneOf({
        "while running": () => owner.rebuild(folder),
        "while stopped": async () => {
          await cluster.stop(owner.peer);
          await owner.rebuild(folder);
          await cluster.restart(owner.peer);
        },
      });
      await this.#world.pass(SETTLE_MS);
    });
    assert.equal((await owner.handle.status()).warnings, undefined, "rule 4: offline");
  }

  async #swapRoot(owner: Owner, folder: string): Promise<void> {
    const { direct } = owner.disk;
    await direct.rename(folder, "/away");
    await direct.makeDirectory(folder);
    await this.#endure(owner, { mayLoseCache: true });
    await direct.removeDirectory!(folder);
    await direct.rename("/away", folder);
    await owner.handle.refresh();
  }

  async #renameToRefused(owner: Owner): Promise<void> {
    await owner.disk.direct.rename("/s/d/d/e", "/s/d/d/...");
    await this.#endure(owner, { mayLoseCache: true });
    await owner.disk.direct.rename("/s/d/d/...", "/s/d/d/e");
  }

  /** Checks the rules while some of the owner's files are out of its sight. */
  async #endure(owner: Owner, { mayLoseCache }: { mayLoseCache: boolean }): Promise<void> {
    await owner.handle.refresh();
    await this.#check({ hidesFiles: true });
    await this.#runOneOf({
      "and restarts": () => this.#world.cluster.restart(owner.peer),
      ...(mayLoseCache && { "and loses its cache": () => this.#world.loseCache(owner.peer) }),
    });
    await this.#world.pass(SETTLE_MS);
    this.#checkCopiesAreKept();
  }

  /** After a confirmation, the follower has no name that no owner has. */
  async finish(): Promise<void> {
    this.log.push("the owners confirm their deletions");
    for (const owner of this.#owners) {
      for (const root of ROOTS) if (!owner.shares.has(root)) await owner.toggleShare(root);
      for (const root of ROOTS) await owner.handle.share(root, { confirmDeletions: true });
    }
    await this.#check();
    const nameOf = (key: string): string => key.split(" ")[0]!;
    const names = this.#owners.flatMap((owner) => owner.visible()).map(nameOf);
    assert.deepEqual(
      this.#copies(FOLLOWER).filter((key) => !names.includes(nameOf(key))),
      [],
      "rule 2: not confirmed",
    );
  }

  // ------------------------------------------------------------ the rules

  #copies(peer: number): string[] {
    return Object.entries(this.#world.downloads(peer)).map(([name, text]) =>
      keyOf(name, text.length)
    );
  }

  async #check({ hidesFiles = false } = {}): Promise<void> {
    await this.#world.pass(SETTLE_MS);
    for (const owner of this.#owners) {
      const served = (await owner.handle.files()).map(({ name, size }) => keyOf(name, size));
      const expected = owner.visible().filter((key) => !hidesFiles || served.includes(key));
      assert.deepEqual(served.sort(), expected.sort(), "rule 1: served files");
    }
    this.#checkCopiesAreKept();
    await this.#checkCompleteness(hidesFiles);
  }

  #checkCopiesAreKept(): void {
    const existing = this.#owners.flatMap((owner) => owner.visible(ROOTS));
    const copies = this.#copies(FOLLOWER);
    for (const key of copies) this.#protected.add(key);
    for (const key of this.#protected) if (!existing.includes(key)) this.#protected.delete(key);
    assert.deepEqual(
      [...this.#protected].filter((key) => !copies.includes(key)),
      [],
      "rule 2: lost copies",
    );
  }

  async #checkCompleteness(hidesFiles: boolean): Promise<void> {
    const { cluster } = this.#world;
    const selected = this.#owners.flatMap((owner) => owner.visible()).filter((key) =>
      key.startsWith("d/")
    );
    if (selected.length === 0) return;
    const missingAt = (peer: number): string[] =>
      selected.filter((key) => !this.#copies(peer).includes(key));
    const [{ note }] = (await cluster.peer(FOLLOWER).status()).transfers;
    // A name that both owners use may be ambiguous.
    const isExcused = (key: string): boolean =>
      note !== "up to date" && (hidesFiles || key.includes("both"));
    assert.deepEqual(
      missingAt(FOLLOWER).filter((key) => !isExcused(key)),
      [],
      `rule 3: follow is ${note}`,
    );
    const { failed, partial } = await cluster.peer(DOWNLOADER).downloadFolder("d", {
      replace: true,
    });
    if (failed.length === 0 && !partial) {
      assert.deepEqual(missingAt(DOWNLOADER), [], "rule 3: download");
    }
  }
}

for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
  test(`sharing publishes, deletes and omits nothing by accident (seed ${seed})`, async () => {
    await using world = await FoldersWorld.start({}, { seed, peers: 4 });
    const scenario = new Scenario(world, seed);
    using _times = addCreationTimes(world);
    using _permissions = patchDisk(world, "list", async function (list, path) {
      if ((await this.stat(path))?.mode === UNREADABLE) throw new DiskError("EACCES", "list", path);
      return await list(path);
    });
    try {
      await scenario.start();
      for (let step = 0; step < STEPS; step++) await scenario.step();
      await scenario.finish();
    } catch (error) {
      console.log(scenario.log.join("\n"));
      throw error;
    }
  });
}
