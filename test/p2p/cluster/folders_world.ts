// A simulated cluster whose folders are watched, and what people do in them.
import type { SimulatedCluster, SimulatedClusterOptions } from "../../../src/p2p/cluster/mod.ts";
import { createCluster } from "../../../src/p2p/cluster/mod.ts";
import { DISK_NOTE_FILES } from "../../../src/p2p/peer/args.ts";
import { TEST_DISK } from "../../support/disk_format.ts";

type Content = string | Uint8Array;

/** The folders of simulated peers, as their people see them. */
export class FoldersWorld implements AsyncDisposable {
  readonly cluster: SimulatedCluster;
  /** Disposed together with the world. */
  readonly patches: Disposable[] = [];

  private constructor(cluster: SimulatedCluster) {
    this.cluster = cluster;
  }

  /** Three peers unless told, of which the first has shared `files` for a while. */
  static async start(
    files: Readonly<Record<string, Content>>,
    options: Partial<SimulatedClusterOptions> = {},
  ): Promise<FoldersWorld> {
    const first = Object.fromEntries(
      Object.entries(files).map(([name, content]) => [name, bytesOf(content)]),
    );
    // Few heartbeats: minutes pass in these tests.
    const timers = { heartbeat: 1_000, timeoutMin: 3_000, timeoutMax: 4_000 };
    const world = new FoldersWorld(
      await createCluster({
        runtime: "simulation",
        peers: 3,
        seed: 7,
        watch: true,
        timers,
        files: { "peer-1": first },
        ...options,
        disk: { ...TEST_DISK, ...options.disk },
      }),
    );
    await world.cluster.tracker({ timeout: 60_000 });
    await world.pass(3_000);
    return world;
  }

  pass(ms: number): Promise<void> {
    return this.cluster.world.advance(ms);
  }

  /** The path of `name` in the shared folder of a peer. */
  own(name: string, peer: number = 1): string {
    return `${this.cluster.folders(peer).shared}/${name}`;
  }

  /** And among its downloads. */
  got(name: string, peer: number = 2): string {
    return `${this.cluster.folders(peer).downloads}/${name}`;
  }

  /** Makes a stopped peer forget its download disk, so that it saves into the bare mount point. */
  forgetDownloadDisk(peer: number = 2): Promise<void> {
    const { state } = this.cluster.folders(peer);
    return this.cluster.disk(peer).direct.remove(`${state}/.troupe/${DISK_NOTE_FILES.mountPoint}`);
  }

  /** A peer saves a file of its own. */
  save(name: string, content: Content, peer: number = 1): void {
    this.cluster.disk(peer).put(this.own(name, peer), bytesOf(content));
  }

  /** Somebody writes among the downloads of a peer. */
  edit(name: string, content: Content, peer: number = 2): void {
    this.cluster.disk(peer).put(this.got(name, peer), bytesOf(content));
  }

  /** The first peer renames a file or folder. */
  async rename(from: string, to: string): Promise<void> {
    const disk = this.cluster.disk(1);
    await disk.direct.rename(this.own(from), this.own(to));
    // Durably, as all that is made this way.
    disk.makeDirectory("/");
  }

  /** Restarts a peer without its hash cache. `meanwhile` runs while the peer is stopped. */
  async loseCache(peer: number = 1, meanwhile?: () => unknown): Promise<void> {
    const { cluster } = this;
    await cluster.stop(peer);
    await cluster.disk(peer).direct.remove(`/troupe/state/peer-${peer}/manifests`);
    await meanwhile?.();
    await cluster.restart(peer);
  }

  /** The texts of the files among the downloads of a peer, by name. */
  downloads(peer: number = 2): Record<string, string> {
    return Object.fromEntries(
      this.#below(peer, "").filter(([name]) => !name.startsWith(".troupe/")),
    );
  }

  /** Those in its folder for deleted files, each as `name: text`. */
  deleted(peer: number = 2): string[] {
    return this.#below(peer, ".troupe/deleted/").map(([name, text]) =>
      `${name.slice(name.indexOf("/") + 1)}: ${text}`
    ).sort();
  }

  #below(peer: number, folder: string): [string, string][] {
    const [disk, top] = [this.cluster.disk(peer), this.got(folder, peer)];
    return disk.files().filter((path) => path.startsWith(top))
      .map((path) => [path.slice(top.length), new TextDecoder().decode(disk.read(path))]);
  }

  /** What the last peer sees in the network, each as `name holders`. */
  async network(): Promise<string[]> {
    const files = await this.cluster.peer(this.cluster.peers.length).network();
    return files.map(({ name, holders }) => `${name} ${holders.join()}`);
  }

  [Symbol.asyncDispose](): Promise<void> {
    for (const patch of this.patches) patch[Symbol.dispose]();
    return this.cluster.close();
  }
}

function bytesOf(content: Content): Uint8Array {
  return typeof content === "string" ? new TextEncoder().encode(content) : content;
}
