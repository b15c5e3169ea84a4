// A randomized test of a followed folder. `TROUPE_SEEDS` sets the number of seeds, and
// `TROUPE_FIRST_SEED` the first one. A failure prints the steps that led to it.

import assert from "node:assert/strict";
import process from "node:process";
import { test } from "node:test";
import { type Disk, keyedRandom } from "../../../../src/actors/mod.ts";
import type { DiskControls } from "../../../../src/simulation/api.ts";
import { withoutNumber } from "../../../../src/p2p/sharing/mod.ts";
import { FoldersWorld } from "../../cluster/folders_world.ts";
import { budget } from "../../../support/budget.ts";
import { createFiles, FOLDER, MIB } from "../../../support/crowd.ts";

const SEEDS = Number(process.env["TROUPE_SEEDS"] ?? budget(6, 20));
const FIRST_SEED = Number(process.env["TROUPE_FIRST_SEED"] ?? 1);
/** Seeds that have found a bug. They run unless `TROUPE_SEEDS` is set. */
const REGRESSION_SEEDS = [
  1111, // The owner stops after it has announced a file, but before it announces the file's folder.
  1401, // The status is read while a numbered copy is being renamed.
  1459, // A third peer offers a file, but not the file's folder.
  1544, // A numbered copy is not indexed before a crash, and the user deletes the original name.
];
const STEPS = 40;
const [OWNER, FOLLOWER, THIRD] = [1, 2, 3];

/** Few names, so that files and folders often take each other's place. */
const NAMES = ["a", "b", "c", "a/x", "a/y", "b/x", "a/x/z"].map((name) => `d/${name}`);

/** Larger than one chunk, so that the file is not downloaded in a bundle. */
const LARGE_BYTES = 270_000;

interface TreeEntry {
  readonly kind: string;
  /** A file's label and size, or a symlink's target. */
  readonly content?: string;
  readonly mtime?: number;
  readonly mode?: number | undefined;
}

/** Every content starts with a label that is unique in the run. */
function labelOf(bytes: Uint8Array): string {
  return `${new TextDecoder().decode(bytes.subarray(0, 12)).trim()} (${bytes.length})`;
}

async function readTree(
  disk: Disk,
  root: string,
  name: string = "d",
): Promise<Map<string, TreeEntry>> {
  const path = `${root}/${name}`;
  const { kind, mtime, mode } = (await disk.stat(path))!;
  if (kind === "symlink") return new Map([[name, { kind, content: await disk.readLink!(path) }]]);
  if (kind === "file") {
    return new Map([[name, { kind, content: labelOf(await disk.readFile(path)), mtime, mode }]]);
  }
  const tree = new Map<string, TreeEntry>([[name, { kind, mode }]]);
  for (const entry of await disk.list(path)) {
    for (const [below, each] of await readTree(disk, root, `${name}/${entry.name}`)) {
      tree.set(below, each);
    }
  }
  return tree;
}

/** The users of three peers: an owner, a follower, and a peer that downloads now and then. */
class Scenario {
  readonly log: string[] = [];
  readonly #world: FoldersWorld;
  #random: number;
  #contents = 0;
  readonly #down = new Set<number>();
  #isFull = false;
  #isPowerFailing = false;
  /** The follower's download folder, with a trailing slash. */
  readonly #root: string;
  readonly #disk: DiskControls;
  /** The label of each file that the follower's user has written, by name. */
  readonly #userFiles = new Map<string, string>();
  /** The names that this user has written or deleted. */
  readonly #touched = new Set<string>();
  /** The names of the owner's files that were at the follower when it was last checked. */
  #present = new Set<string>();
  /** The names at which the owner has had a regular file ever since the follower got one. */
  readonly #unbroken = new Set<string>();
  /** For each name that the owner has deleted, the labels of the contents that it has had. */
  readonly #deletedLabels = new Map<string, Set<string>>();
  /** For each name, the labels of the owner's contents since the last deletion. */
  readonly #liveLabels = new Map<string, Set<string>>();
  /** The label with which each name last appeared at the follower. */
  readonly #seen = new Map<string, string>();
  /** `name label` for each deleted version that has left the follower. */
  readonly #buried = new Set<string>();
  readonly #downloads: Promise<unknown>[] = [];

  constructor(world: FoldersWorld, seed: number) {
    this.#world = world;
    this.#root = world.got("");
    this.#disk = world.cluster.disk(FOLLOWER);
    this.#random = seed * 7_919;
  }

  #below(n: number): number {
    this.#random = this.#random * 48_271 % 2_147_483_647;
    return (this.#random >> 4) % n;
  }

  #pick<T>(list: readonly T[]): T {
    return list[this.#below(list.length)]!;
  }

  #newContent(author: string): Uint8Array {
    const bytes = new Uint8Array(author === "owner" && this.#below(8) === 0 ? LARGE_BYTES : 16);
    bytes.fill(32).set(new TextEncoder().encode(`${author} ${++this.#contents}`));
    return bytes;
  }

  #ownerTree(): Promise<Map<string, TreeEntry>> {
    const { cluster } = this.#world;
    return readTree(cluster.disk(OWNER).direct, cluster.folders(OWNER).shared);
  }

  #copyTree(): Promise<Map<string, TreeEntry>> {
    const { cluster } = this.#world;
    return readTree(cluster.disk(FOLLOWER).direct, cluster.folders(FOLLOWER).downloads);
  }

  async start(): Promise<Disposable> {
    const { cluster } = this.#world;
    for (let i = 0; i < 4; i++) await this.#ownerSaves(this.#pick(NAMES));
    await this.#recordOwner();
    await this.#world.pass(2_000);
    await cluster.peer(THIRD).downloadFolder("d");
    await cluster.peer(FOLLOWER).downloadFolder("d", { follow: true });
    return cluster.world.always(() => this.#checkInvariants(), "the follower's files are safe");
  }

  // ------------------------------------------------------------ invariants

  /** Runs after every event of the simulation. */
  #checkInvariants(): void {
    const [disk, root] = [this.#disk, this.#root];
    const paths = disk.files().filter((path) => path.startsWith(`${root}d/`));
    const present = new Set(paths.map((path) => path.slice(root.length)));
    const labelAt = (name: string): string => labelOf(disk.read(root + name)!);
    for (const [name, label] of this.#userFiles) {
      if (present.has(name) && labelAt(name) === label) continue;
      // An edit that coincides with a deletion or a swap is in the trash for a moment.
      const isInTransit = disk.files().some((path) =>
        path.startsWith(`${root}.troupe/deleted/`) && labelOf(disk.read(path)!) === label
      );
      assert.ok(isInTransit, `the user's ${name} is lost`);
    }
    for (const name of this.#isPowerFailing ? [] : this.#present) {
      if (present.has(name)) continue;
      assert.ok(!this.#unbroken.has(name) || this.#touched.has(name), `${name} is missing`);
      if (this.#touched.has(name) || this.#liveLabels.has(name)) continue;
      // The follower has now applied the deletion, which covers every version up to the one it had.
      const labels = [...this.#deletedLabels.get(name) ?? []];
      for (const label of labels.slice(0, labels.indexOf(this.#seen.get(name)!) + 1)) {
        this.#buried.add(`${name} ${label}`);
      }
    }
    for (const name of present) {
      if (this.#present.has(name)) continue;
      const label = labelAt(name);
      assert.ok(
        this.#isPowerFailing || !this.#buried.has(`${name} ${label}`),
        `${name} has returned`,
      );
      this.#seen.set(name, label);
      if (this.#liveLabels.get(name)?.has(label) && !this.#deletedLabels.get(name)?.has(label)) {
        this.#unbroken.add(name);
      }
    }
    this.#present = present;
  }

  /** Updates the model after an operation of the owner. */
  async #recordOwner(): Promise<void> {
    const tree = await this.#ownerTree();
    for (const [name, labels] of this.#liveLabels) {
      if (tree.get(name)?.kind === "file") continue;
      this.#liveLabels.delete(name);
      this.#unbroken.delete(name);
      this.#deletedLabels.set(name, new Set([...this.#deletedLabels.get(name) ?? [], ...labels]));
    }
    for (const [name, { kind, content }] of tree) {
      if (kind !== "file") continue;
      this.#liveLabels.set(name, (this.#liveLabels.get(name) ?? new Set<string>()).add(content!));
      this.#buried.delete(`${name} ${content}`);
    }
  }

  // ------------------------------------------------------------ steps

  async step(): Promise<void> {
    const name = this.#pick(NAMES);
    const peer = this.#pick([OWNER, OWNER, FOLLOWER, FOLLOWER, THIRD]);
    const steps: [weight: number, what: string, run: () => unknown][] = [
      [18, `owner saves ${name}`, () => this.#ownerSaves(name)],
      [10, `owner deletes ${name}`, () => this.#removeTree(OWNER, this.#world.own(name))],
      [7, `owner renames ${name}`, () => this.#ownerRenames(name, this.#pick(NAMES))],
      [6, `owner changes the metadata of ${name}`, () => this.#ownerSetsMetadata(name)],
      [2, `owner links ${name}`, () => this.#ownerLinks(name)],
      [5, `user writes ${name}`, () => this.#userWrites(name)],
      [2, `user deletes ${name}`, () => this.#userDeletes(name)],
      [2, "user restores a file", () => this.#userRestores()],
      [5, "third peer downloads", () => this.#thirdDownloads()],
      [3, `peer-${peer} loses power`, () => this.#crash(peer)],
      [3, `peer-${peer} stops or returns`, () => this.#toggle(peer)],
      [3, "owner stops or returns", () => this.#toggle(OWNER)],
      [2, "all peers restart", () => this.#restartAll()],
      [3, "follower's disk fills up or is freed", () => this.#setFull(!this.#isFull)],
      [9, "something interrupts a sync", () => this.#interrupt(name)],
      [20, "time passes", () => this.#world.pass(this.#pick([30, 400, 1_700, 3_000]))],
    ];
    let chance = this.#below(100);
    const [, what, run] = steps.find(([weight]) => (chance -= weight) < 0)!;
    this.log.push(`${Math.round(this.#world.cluster.world.now)} ${what}`);
    await run();
    await this.#recordOwner();
  }

  async #removeTree(peer: number, path: string): Promise<void> {
    const disk = this.#world.cluster.disk(peer);
    if ((await disk.direct.stat(path))?.kind !== "directory") await disk.direct.remove(path);
    else {
      for (const { name } of await disk.direct.list(path)) {
        await this.#removeTree(peer, `${path}/${name}`);
      }
      await disk.direct.removeDirectory!(path);
    }
    // This flushes the disk, so that a power failure does not undo the user's step.
    disk.makeDirectory("/");
  }

  /** Removes everything that keeps the owner from creating `name`, except a regular file. */
  async #clearWay(name: string): Promise<void> {
    const disk = this.#world.cluster.disk(OWNER);
    const parts = name.split("/");
    for (let depth = 2; depth <= parts.length; depth++) {
      const path = this.#world.own(parts.slice(0, depth).join("/"));
      const fits = depth < parts.length ? "directory" : "file";
      if ((await disk.direct.stat(path))?.kind !== fits) await this.#removeTree(OWNER, path);
      if (depth < parts.length) disk.makeDirectory(path);
    }
  }

  async #ownerSaves(name: string): Promise<void> {
    await this.#clearWay(name);
    this.#world.save(name, this.#newContent("owner"));
  }

  async #ownerRenames(from: string, to: string): Promise<void> {
    const isNested = `${from}/`.startsWith(`${to}/`) || to.startsWith(`${from}/`);
    if (isNested || !(await this.#ownerTree()).has(from)) return;
    this.log.push(`  to ${to}`);
    await this.#clearWay(to);
    await this.#removeTree(OWNER, this.#world.own(to));
    await this.#world.rename(from, to);
  }

  async #ownerSetsMetadata(name: string): Promise<void> {
    const [disk, path] = [this.#world.cluster.disk(OWNER), this.#world.own(name)];
    const stat = await disk.direct.stat(path);
    if (stat === undefined || stat.kind === "symlink") return;
    await disk.direct.setMode!(path, this.#pick([0o700, 0o750, 0o755]));
    disk.touch(path, stat.mtime - this.#below(2) * 86_400_000);
  }

  async #ownerLinks(name: string): Promise<void> {
    await this.#clearWay(name);
    await this.#removeTree(OWNER, this.#world.own(name));
    const disk = this.#world.cluster.disk(OWNER);
    await disk.direct.makeLink!(this.#world.own(name), this.#pick(["x", "y"]));
    disk.makeDirectory("/");
  }

  /** Returns whether the follower's user can save a file under `name`. */
  async #isWritable(name: string): Promise<boolean> {
    const tree = await this.#copyTree();
    return !this.#isFull && (tree.get(name)?.kind ?? "file") === "file" &&
      tree.get(name.slice(0, name.lastIndexOf("/")))?.kind === "directory";
  }

  /** Saves in place, or with a new inode as editors do. */
  async #userWrites(name: string): Promise<void> {
    if (!await this.#isWritable(name)) return;
    const [disk, bytes] = [this.#world.cluster.disk(FOLLOWER), this.#newContent("user")];
    if (this.#below(2) === 0 || disk.read(this.#world.got(name)) === undefined) {
      this.#world.edit(name, bytes);
    } else {
      await using file = await disk.direct.open(this.#world.got(name), "durable");
      await file.truncate(0);
      await file.write(bytes, 0);
      // The file's name may be new. It must survive a power failure together with the edit.
      disk.makeDirectory("/");
    }
    this.#touched.add(name);
    this.#userFiles.set(name, labelOf(bytes));
  }

  async #userDeletes(name: string): Promise<void> {
    if ((await this.#copyTree()).get(name)?.kind !== "file") return;
    this.#touched.add(name);
    this.#userFiles.delete(name);
    await this.#removeTree(FOLLOWER, this.#world.got(name));
  }

  /** Copies a file that the owner no longer has back from the trash, as the manual describes. */
  async #userRestores(): Promise<void> {
    const disk = this.#world.cluster.disk(FOLLOWER);
    if (this.#down.size > 0 || this.#isFull) return;
    await this.#world.pass(8_000);
    const [owner, copy] = [await this.#ownerTree(), await this.#copyTree()];
    for (const path of disk.files()) {
      const name = /\/deleted\/[^/]+\/(d\/[a-z/]+)$/.exec(path)?.[1];
      if (
        name === undefined || owner.has(name) || copy.has(name) || !await this.#isWritable(name)
      ) continue;
      const bytes = disk.read(path)!;
      // The follower takes a file that equals the owner's for a download.
      if ([...owner.values()].some(({ content }) => content === labelOf(bytes))) continue;
      this.log.push(`  ${name}`);
      this.#touched.add(name);
      this.#buried.delete(`${name} ${labelOf(bytes)}`);
      this.#world.edit(name, bytes);
      this.#userFiles.set(name, labelOf(bytes));
      return;
    }
  }

  #thirdDownloads(): void {
    if (this.#down.has(THIRD)) return;
    const replace = this.#below(2) === 0;
    this.#downloads.push(
      this.#world.cluster.peer(THIRD).downloadFolder("d", { replace }).catch(() => {}),
    );
  }

  async #crash(peer: number): Promise<void> {
    if (this.#down.has(peer)) return;
    const { cluster } = this.#world;
    this.#isPowerFailing = peer === FOLLOWER;
    await cluster.crash(peer, "terminate", { hold: true });
    cluster.disk(peer).crash();
    // A power failure may undo changes that were not reported as complete.
    if (peer === FOLLOWER) {
      this.#present = new Set();
      this.#unbroken.clear();
      this.#buried.clear();
    }
    this.#isPowerFailing = false;
    await this.#start(peer);
  }

  /** A peer cannot start on a full disk, because it has to write its vote record. */
  async #start(peer: number): Promise<void> {
    if (peer === FOLLOWER) this.#setFull(false);
    await this.#world.cluster.restart(peer);
    this.#down.delete(peer);
  }

  async #toggle(peer: number): Promise<void> {
    if (this.#down.has(peer)) return await this.#start(peer);
    for (const other of [...this.#down]) await this.#start(other);
    await this.#world.cluster.stop(peer);
    this.#down.add(peer);
  }

  /** Restarts every peer. The owner stays offline in half of the cases. */
  async #restartAll(): Promise<void> {
    for (const peer of [OWNER, FOLLOWER, THIRD]) {
      if (!this.#down.has(peer)) await this.#world.cluster.stop(peer);
      this.#down.add(peer);
    }
    for (const peer of [THIRD, FOLLOWER, OWNER].slice(0, 2 + this.#below(2))) {
      await this.#start(peer);
    }
  }

  #setFull(full: boolean): void {
    this.#isFull = full;
    this.#world.cluster.disk(FOLLOWER).change({ full });
  }

  /** Changes a file, and crashes the follower or writes there while the change is being applied. */
  async #interrupt(name: string): Promise<void> {
    const { cluster } = this.#world;
    if (this.#below(3) === 0) await this.#removeTree(OWNER, this.#world.own(name));
    else await this.#ownerSaves(name);
    await this.#recordOwner();
    const disk = cluster.disk(FOLLOWER);
    const snapshot = (): string =>
      disk.files().filter((path) => path.startsWith(this.#root)).join();
    const [before, deadline] = [snapshot(), cluster.world.now + 3_500];
    await cluster.world.until(
      "a change",
      () => snapshot() !== before || cluster.world.now > deadline,
    );
    const events = cluster.world.counts.events + this.#below(45);
    await cluster.world.until("some events", () => cluster.world.counts.events >= events);
    const what = this.#pick(["crash", "write", "write", "full"]);
    this.log.push(`  ${name} at ${cluster.world.now}: ${what}`);
    if (what === "full") this.#setFull(true);
    else await (what === "crash" ? this.#crash(FOLLOWER) : this.#userWrites(name));
  }

  // ------------------------------------------------------------ the end

  /** Checks that the status is honest, and that the trees are equal once the user has cleaned up. */
  async finish(): Promise<void> {
    const { cluster } = this.#world;
    this.#setFull(false);
    for (const peer of [...this.#down]) await this.#start(peer);
    this.log.push(`${cluster.world.now} all peers are up`);
    // A change during the owner's start may be found only by the next periodic scan.
    await this.#world.pass(10_000);
    await this.#settle();
    const copy = await this.#copyTree();
    for (const [name, label] of this.#userFiles) {
      assert.equal(copy.get(name)?.content, label, `the user's ${name}`);
    }
    const isFree = ([name]: [string, TreeEntry]): boolean =>
      ![...this.#touched].some((other) =>
        `${other}/`.startsWith(`${withoutNumber(name)}/`) || name.startsWith(`${other}/`)
      );
    const owner = await this.#ownerTree();
    this.#assertEqual([...copy].filter(isFree), [...owner].filter(isFree));
    if ((await this.#status()).note === "up to date") {
      this.#assertEqual([...copy].filter(([name]) => owner.has(name)), [...owner]);
    }

    this.log.push(`${cluster.world.now} user cleans up`);
    for (const name of [...this.#userFiles.keys()]) await this.#userDeletes(name);
    await cluster.peer(FOLLOWER).downloadFolder("d", { follow: true });
    await this.#settle();
    this.#assertEqual([...await this.#copyTree()], [...owner]);
    assert.equal((await this.#status()).note, "up to date");
    await cluster.time.wait("the third peer", Promise.all(this.#downloads));
  }

  async #status() {
    const { transfers } = await this.#world.cluster.peer(FOLLOWER).status();
    return transfers.find(({ following }) => following)!;
  }

  /** Waits until the follower is up to date, or for longer than its longest retry delay. */
  async #settle(): Promise<void> {
    await this.#world.pass(4_000);
    for (let waited = 0; waited < 40_000; waited += 3_000) {
      const { note = "", differences = [] } = await this.#status() ?? {};
      const isBusy = /search|tracker|peer|updating/.test(note) ||
        differences.some(({ reason }) => reason !== "edited" && reason !== "missing");
      if (!isBusy) break;
      await this.#world.pass(3_000);
    }
    this.log.push(`status: ${JSON.stringify(await this.#status())}`);
  }

  /** The simulated disk has no mode for an entry whose mode was never set. */
  #assertEqual(copy: [string, TreeEntry][], owner: [string, TreeEntry][]): void {
    const modes = new Map(owner.map(([name, { mode }]) => [name, mode]));
    const comparable = copy.map(([name, entry]) =>
      "mode" in entry && modes.get(name) === undefined
        ? [name, { ...entry, mode: undefined }]
        : [name, entry]
    );
    assert.deepEqual(comparable, owner);
  }
}

const seeds = Array.from({ length: SEEDS }, (_, i) => FIRST_SEED + i);
const regressionSeeds = process.env["TROUPE_SEEDS"] === undefined ? REGRESSION_SEEDS : [];

for (const seed of new Set([...seeds, ...regressionSeeds])) {
  test(`a followed folder converges and loses nothing (seed ${seed})`, async () => {
    await using world = await FoldersWorld.start({ "d/readme": "owner 0" }, { seed });
    const scenario = new Scenario(world, seed);
    try {
      using _invariants = await scenario.start();
      for (let step = 0; step < STEPS; step++) await scenario.step();
      await scenario.finish();
    } catch (error) {
      console.log(scenario.log.join("\n"));
      throw error;
    }
  });
}

/** Allows for the transfer and for one wait of about five seconds, but not for several waits. */
const CONVERGENCE_LIMIT_MS = 10_000;

for (const seed of seeds) {
  const ownerLeaves = seed % 2 === 0;
  const change = ownerLeaves ? "leaves" : "changes many small files";
  test(`a followed folder converges soon if its owner ${change} (seed ${seed})`, async () => {
    const random = keyedRandom(seed);
    const [count, size] = ownerLeaves ? [10, LARGE_BYTES] : [150, 20_000];
    const files = createFiles(count * size, count);
    // The first peer is the only voter, so no election adds to the time.
    const owner = THIRD;
    await using world = await FoldersWorld.start(
      {},
      { seed, voters: 1, limits: { upBytesPerSecond: MIB }, files: { [`peer-${owner}`]: files } },
    );
    const { cluster } = world;
    const follower = cluster.peer(FOLLOWER);
    await follower.limit([{}, { downloads: 1 }, { downBytesPerSecond: MIB }][seed % 3]);
    const following = follower.downloadFolder(FOLDER, { follow: true });
    await cluster.time.sleep(50 + random.below(500));

    if (ownerLeaves) {
      await cluster.stop(owner);
      const { failed, ms } = await following;
      assert.ok(
        failed.length > 0 && ms < CONVERGENCE_LIMIT_MS,
        `${failed.length} files failed after ${ms} ms`,
      );
      await cluster.restart(owner);
    } else {
      for (const name of Object.keys(files)) {
        const choice = random.below(5);
        if (choice < 2) world.save(name, `new ${name}`, owner);
        else if (choice < 4) await cluster.disk(owner).direct.remove(world.own(name, owner));
      }
    }
    await world.pass(CONVERGENCE_LIMIT_MS);
    assert.deepEqual(
      await readTree(cluster.disk(FOLLOWER).direct, cluster.folders(FOLLOWER).downloads, FOLDER),
      await readTree(cluster.disk(owner).direct, cluster.folders(owner).shared, FOLDER),
    );
    assert.equal((await follower.status()).transfers[0].note, "up to date");
  });
}
