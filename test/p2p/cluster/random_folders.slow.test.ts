// Five peers whose people do at random what people do with folders. `TROUPE_SEEDS=50` runs more
// seeds than the first few.
import assert from "node:assert/strict";
import process from "node:process";
import { test } from "node:test";
import { DiskError } from "../../../src/actors/mod.ts";
import type { Disk } from "../../../src/actors/mod.ts";
import { buildManifest, toFileVersion } from "../../../src/p2p/sharing/mod.ts";
import { hashing } from "../sharing/download_world.ts";
import { virtualClock } from "../sharing/virtual_clock.ts";
import { FoldersWorld } from "./folders_world.ts";
import { budget } from "../../support/budget.ts";

const SEEDS = Number(process.env["TROUPE_SEEDS"] ?? budget(1, 2));
const STEPS = 200;
const PEERS = [1, 2, 3, 4, 5];

/** What lies in a folder, by name: the id of a file, `folder`, or `-> target`. */
type Tree = Map<string, string>;

async function treeOf(
  disk: Disk,
  top: string,
  below: string = "",
  tree: Tree = new Map(),
): Promise<Tree> {
  for (const entry of await disk.list(`${top}/${below}`.replace(/\/$/, ""))) {
    const [name, path] = [`${below}${entry.name}`, `${top}/${below}${entry.name}`];
    if (entry.name === ".troupe") continue;
    if (entry.kind === "directory") await treeOf(disk, top, `${name}/`, tree.set(name, "folder"));
    else if (entry.kind === "symlink") tree.set(name, `-> ${await disk.readLink!(path)}`);
    else {
      const clock = virtualClock();
      // A running follower may have removed the file since the listing.
      const stat = await disk.stat(path);
      if (stat === undefined) continue;
      const file = toFileVersion(name, path, stat);
      tree.set(name, (await clock.run(buildManifest({ disk, hashing, clock }, file))).fileId);
    }
  }
  return tree;
}

const isFile = (what: string): boolean => /^[0-9a-f]{64}$/.test(what);

/**
 * Each peer shares `p<n>/`, with a disk mounted on `p<n>/stick`, and follows the folder of the next
 * one; every second takes it from that peer alone.
 */
class People {
  readonly #world: FoldersWorld;
  #state: number;
  #step = 0;
  readonly #isMounted = new Map<number, boolean>();
  /** For each peer whose disk is absent, the disk's files that its follower must keep. */
  readonly #mustKeep = new Map<number, [name: string, id: string][]>();
  /** What people wrote among the downloads, by `peer path`. */
  readonly #written = new Map<string, string>();
  /** Names that they edited or removed there, by `peer name`. */
  readonly #touched = new Set<string>();
  readonly #downloads: Promise<unknown>[] = [];

  constructor(world: FoldersWorld, seed: number) {
    this.#world = world;
    this.#state = seed * 7_919;
  }

  #below(n: number): number {
    this.#state = this.#state * 48_271 % 2_147_483_647;
    return this.#state % n;
  }

  #pick<T>(list: readonly T[]): T | undefined {
    return list[this.#below(list.length || 1)];
  }

  async begin(): Promise<void> {
    const { cluster } = this.#world;
    for (const peer of PEERS) {
      await this.#mount(peer, true);
      for (const name of ["x", "sub/y"]) {
        this.#world.save(`p${peer}/stick/${name}`, `${peer} ${name}`, peer);
      }
    }
    await this.#world.pass(12_000);
    for (const peer of PEERS) {
      const next = peer % 5 + 1;
      const from = peer % 2 === 0 && { holder: `peer-${next}` };
      await cluster.peer(peer).downloadFolder(`p${next}`, { follow: true, ...from });
    }
  }

  /** Mounts or ejects a peer's disk. Ejecting usually removes the mount point too. */
  async #mount(peer: number, isIn: boolean): Promise<void> {
    if ((this.#isMounted.get(peer) ?? false) === isIn) return;
    const { cluster } = this.#world;
    const [disk, stick, follower] = [cluster.disk(peer), `p${peer}/stick`, (peer + 3) % 5 + 1];
    const point = this.#world.own(stick, peer);
    const copies = await treeOf(cluster.disk(follower).direct, cluster.folders(follower).downloads);
    if (isIn) {
      for (const [name, id] of this.#mustKeep.get(peer) ?? []) {
        if (this.#touched.has(`${follower} ${name}`)) continue;
        assert.equal(copies.get(name), id, `peer-${follower} keeps ${name} of an absent disk`);
      }
      disk.makeDirectory(point);
      disk.mount(point, "stick");
    } else {
      const files = await treeOf(disk.direct, cluster.folders(peer).shared, `${stick}/`);
      this.#mustKeep.set(
        peer,
        [...files].filter(([name, id]) => isFile(id) && copies.get(name) === id),
      );
      disk.mount(point);
      if (this.#below(3) > 0) await disk.direct.removeDirectory!(point);
    }
    this.#isMounted.set(peer, isIn);
  }

  async #toggleDiskWhileStopped(peer: number): Promise<void> {
    const { cluster } = this.#world;
    if (!cluster.view()[peer - 1]!.up) return;
    await cluster.stop(peer);
    await this.#mount(peer, !this.#isMounted.get(peer));
    await cluster.restart(peer);
  }

  async step(): Promise<void> {
    const world = this.#world;
    const { cluster } = world;
    const peer = this.#pick(PEERS)!;
    const disk = cluster.disk(peer);
    const { direct } = disk;
    const text = `${peer} ${++this.#step} `;
    const content = new TextEncoder().encode(text.repeat(this.#pick([1, 1, 1, 500, 60_000])!));
    const own = (name: string): string => world.own(name, peer);
    const names = async (top: string, below: string = ""): Promise<[string, string][]> => {
      const entries = (await direct.list(`${top}/${below}`.replace(/\/$/, ""))).filter(({ name }) =>
        name !== ".troupe"
      );
      const deeper = await Promise.all(
        entries.map(({ name, kind }) => kind === "directory" ? names(top, `${below}${name}/`) : []),
      );
      return [
        ...entries.map(({ name, kind }) => [`${below}${name}`, kind] as [string, string]),
        ...deeper.flat(),
      ];
    };
    const of = (all: [string, string][], wanted: string): string[] =>
      all.filter(([, kind]) => kind === wanted).map(([name]) => name);
    const [mine, fetched] = [
      await names(cluster.folders(peer).shared),
      await names(cluster.folders(peer).downloads),
    ];
    const stick = `p${peer}/stick`;
    const folders = of(mine, "directory").filter((name) =>
      name !== stick || this.#isMounted.get(peer)
    );
    const movable = this.#pick(folders.filter((name) => name !== stick && name.includes("/")));
    const [file, link, copy] = [
      this.#pick(of(mine, "file")),
      this.#pick(of(mine, "symlink")),
      this.#pick(of(fetched, "file")),
    ];
    const free = `${this.#pick(folders)}/${this.#pick(["a", "b c", "é"])}${this.#below(3)}`;
    /** Nothing is renamed from one disk to another. */
    const move = async (from: string | undefined): Promise<void> => {
      if (
        from?.startsWith(`${stick}/`) !== free.startsWith(`${stick}/`) ||
        await direct.stat(own(free)) !== undefined
      ) return;
      await direct.rename(own(from), own(free));
    };
    const other = this.#pick(PEERS.filter((each) => each !== peer))!;
    const deeds: readonly (readonly [weight: number, deed: () => unknown])[] = [
      [
        17,
        async () =>
          (await direct.stat(own(free)))?.kind === "directory" || disk.put(own(free), content),
      ],
      [12, () => file && disk.put(own(file), content)],
      [8, () => move(file)],
      [6, () => move(movable)],
      [6, () => file && direct.remove(own(file))],
      [8, () => direct.makeDirectory(own(free))],
      [2, () => movable && direct.removeDirectory!(own(movable))],
      [4, () => direct.makeLink!(own(free), `a${this.#below(3)}`)],
      [2, () => link && direct.remove(own(link))],
      [4, () => this.#mount(peer, !this.#isMounted.get(peer))],
      [3, () => this.#toggleDiskWhileStopped(peer)],
      [4, () => {
        if (copy === undefined) return;
        const name = this.#below(2) === 0 ? copy : `${copy}.mine`;
        world.edit(name, `my ${text}`, peer);
        this.#written.set(`${peer} ${name}`, `my ${text}`);
        this.#touched.add(`${peer} ${name}`);
      }],
      [1, async () => {
        if (copy === undefined || this.#written.has(`${peer} ${copy}`)) return;
        await direct.remove(world.got(copy, peer));
        this.#touched.add(`${peer} ${copy}`);
      }],
      [
        4,
        () =>
          other === peer % 5 + 1 ||
          this.#downloads.push(
            cluster.peer(peer).downloadFolder(`p${other}`, { replace: this.#below(2) === 0 }).catch(
              () => {},
            ),
          ),
      ],
      [2, () => cluster.crash(peer).catch(() => {})],
      [17, () => world.pass(this.#pick([20, 300, 2_000, 6_000])!)],
    ];
    let chance = this.#below(100);
    const [, deed] = deeds.find(([weight]) => (chance -= weight) < 0)!;
    try {
      await deed();
    } catch (error) {
      // People try what their disk refuses.
      if (!(error instanceof DiskError)) throw error;
    }
  }

  async end(): Promise<void> {
    for (const peer of PEERS) await this.#mount(peer, true);
    await this.#world.pass(60_000);
    await this.#world.cluster.time.wait("the downloads", Promise.all(this.#downloads));
    await this.#world.pass(5_000);
  }

  async check(): Promise<void> {
    const world = this.#world;
    const { cluster } = world;
    const trees = async (folder: "shared" | "downloads"): Promise<Tree[]> =>
      await Promise.all(
        PEERS.map((peer) => treeOf(cluster.disk(peer).direct, cluster.folders(peer)[folder])),
      );
    const [shared, downloads] = [await trees("shared"), await trees("downloads")];
    const offered: string[] = [];
    for (const [i, peer] of PEERS.entries()) {
      const told = new Map(
        (await cluster.peer(peer).files()).map(({ name, fileId }) => [name, fileId]),
      );
      for (const [name, id] of told) {
        assert.equal(
          shared[i]!.get(name) ?? downloads[i]!.get(name),
          id,
          `peer-${peer} offers ${name}`,
        );
        assert.ok(
          !this.#written.has(`${peer} ${name}`),
          `peer-${peer} offers what was written to ${name}`,
        );
        offered.push(`peer-${peer} ${name} ${id}`);
      }
      for (const [name, id] of shared[i]!) {
        if (isFile(id)) assert.equal(told.get(name), id, `peer-${peer} has ${name}`);
      }
      this.#checkFollower(peer, downloads[i]!, shared[peer % 5]!);
    }
    for (const peer of PEERS) {
      const seen = (await cluster.peer(peer).network()).flatMap(({ name, fileId, holders }) =>
        holders.map((id) => `${id} ${name} ${fileId}`)
      );
      assert.deepEqual(seen.sort(), offered.sort(), `what peer-${peer} sees`);
    }
    for (const [key, text] of this.#written) {
      assert.equal(
        world.downloads(Number(key[0]))[key.slice(2)],
        text,
        `what was written to ${key}`,
      );
    }
  }

  /**
   * It has what the owner has, and nothing else; but for what its person touched, and what that is
   * in the way of.
   */
  #checkFollower(peer: number, downloads: Tree, theirs: Tree): void {
    const touched = [...this.#touched].filter((key) => key.startsWith(`${peer} `)).map((key) =>
      key.slice(2)
    );
    const isFree = ([numbered]: [string, string]): boolean => {
      const name = numbered.replace(/ \(\d+\)$/, "");
      return name.startsWith(`p${peer % 5 + 1}/`) &&
        !touched.some((mine) => `${mine}/`.startsWith(`${name}/`) || name.startsWith(`${mine}/`));
    };
    assert.deepEqual(
      [...downloads].filter(isFree),
      [...theirs].filter(isFree),
      `what peer-${peer} follows`,
    );
  }
}

for (let seed = 1; seed <= SEEDS; seed++) {
  test(`after ${STEPS} random actions, the index matches the disks, followers are in sync and no edit is lost (seed ${seed})`, async () => {
    await using world = await FoldersWorld.start({}, { peers: 5, seed });
    const people = new People(world, seed);
    await people.begin();
    for (let step = 0; step < STEPS; step++) await people.step();
    await people.end();
    await people.check();
  });
}
