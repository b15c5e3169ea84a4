// An owner's disk and shares, and a model of what other peers should see of them.

import type { FoldersWorld } from "../../../cluster/folders_world.ts";

/** Two nested folders and a separate one. All of them have the subfolder `d`, so names collide. */
export const ROOTS = ["/s", "/s/d", "/t"];
export const FOLDERS = ["/s/d", "/s/d/d", "/s/d/d/e", "/t/d"];
export const RULES = ".troupeignore";
const RULES_TEXT = new TextEncoder().encode(`*.key\n${RULES}\n`);

/** Identifies a file as `name size`, without the number or suffix that namesakes get. */
export function keyOf(name: string, size: number): string {
  return `${name.replace(/ \(\w+\)/g, "")} ${size}`;
}

export class Owner {
  readonly peer: number;
  readonly shares = new Set<string>();
  /** The size of each file, by path. Every content has another size. */
  readonly files = new Map<string, number>();
  /** The folders whose rules ignore `*.key`. */
  readonly #ignoring = new Set<string>();
  readonly #world: FoldersWorld;
  #builds = 0;

  constructor(world: FoldersWorld, peer: number) {
    this.#world = world;
    this.peer = peer;
    for (const folder of FOLDERS) this.disk.makeDirectory(folder);
  }

  get disk() {
    return this.#world.cluster.disk(this.peer);
  }

  get handle() {
    return this.#world.cluster.peer(this.peer);
  }

  /** Returns the keys of the files that sharing `roots` publishes. */
  visible(roots: Iterable<string> = this.shares): string[] {
    return [...roots].flatMap((root) =>
      [...this.files]
        .filter(([path]) => path.startsWith(`${root}/`) && !this.#isIgnored(root, path))
        .map(([path, size]) => keyOf(path.slice(root.length + 1), size))
    );
  }

  #isIgnored(root: string, path: string): boolean {
    return path.endsWith(".key") &&
      [...this.#ignoring].some((folder) =>
        folder.startsWith(root) && path.startsWith(`${folder}/`)
      );
  }

  save(path: string, size: number): void {
    this.disk.put(path, new Uint8Array(size));
    this.files.set(path, size);
  }

  async delete(path: string): Promise<void> {
    await this.disk.direct.remove(path);
    this.files.delete(path);
  }

  async rename(from: string, to: string): Promise<void> {
    if (!this.files.has(from) || this.files.has(to)) return;
    // The model identifies a file by name and size, so a move must change the name.
    if (from.split("/").at(-1) === to.split("/").at(-1)) return;
    await this.disk.direct.rename(from, to);
    this.files.set(to, this.files.get(from)!);
    this.files.delete(from);
  }

  /** Replaces `folder` with a new directory that has the model's files and rules. */
  async rebuild(folder: string): Promise<void> {
    const staged = `/build ${++this.#builds}`;
    const stage = (path: string): string => `${staged}${path}`;
    for (const each of FOLDERS) this.disk.makeDirectory(stage(each));
    for (const [path, size] of this.files) this.disk.put(stage(path), new Uint8Array(size));
    for (const each of this.#ignoring) this.disk.put(stage(`${each}/${RULES}`), RULES_TEXT);
    await this.disk.direct.rename(folder, stage("/old"));
    await this.disk.direct.rename(stage(folder), folder);
  }

  async toggleRules(folder: string): Promise<void> {
    const path = `${folder}/${RULES}`;
    if (this.#ignoring.delete(folder)) return await this.disk.direct.remove(path);
    this.#ignoring.add(folder);
    this.disk.put(path, RULES_TEXT);
  }

  async toggleShare(root: string): Promise<void> {
    if (this.shares.delete(root)) return void await this.handle.unshare(root);
    this.shares.add(root);
    await this.handle.share(root);
  }
}
