// Writes and verifies the files of a live run, so that this work stays out of the measured times.

import { type FileHandle, open, rename, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { makeFolder } from "../../actors/runtime/threads/disk/make_folder.ts";
import type { GeneratedFile } from "./generated_file.ts";
import type { FileCheck } from "./stage.ts";

/** Larger parts would delay the main thread, which runs the lines and the scenario's timers. */
const PART_BYTES = 2 ** 20;

/** The number of downloads that stay open for a later check. Further files are checked at once. */
const MAX_OPEN_FILES = 512;

export class LiveFiles implements AsyncDisposable {
  /** The folder that contains each peer's shared folder. */
  readonly shared: string;
  readonly #writes = new Map<Promise<void>, string>();
  readonly #open = new Set<FileHandle>();
  #writeCount = 0;
  #isClosed = false;
  readonly #root: string;

  constructor(root: string) {
    this.#root = root;
    this.shared = join(root, "shared");
  }

  put(peer: string, name: string, content: GeneratedFile): Promise<void> {
    // A later version of a file must not overtake an earlier one.
    const write: Promise<void> = Promise.resolve(this.findWrites(name))
      .then(() => this.#write(join(this.shared, peer, name), content))
      .finally(() => this.#writes.delete(write));
    this.#writes.set(write, name);
    return write;
  }

  /** As in a simulation, the file appears whole, so that its peer never hashes a part of it. */
  async #write(path: string, content: GeneratedFile): Promise<void> {
    makeFolder(dirname(path));
    const temporary = join(this.#root, `generated-${++this.#writeCount}.part`);
    await writeFile(temporary, content.parts(PART_BYTES));
    await rename(temporary, path);
  }

  findWrites(name: string): Promise<unknown> | undefined {
    const writes = [...this.#writes.keys()].filter((write) => this.#writes.get(write) === name);
    return writes.length === 0 ? undefined : Promise.allSettled(writes);
  }

  /** Keeps a large file open, so that its check still works if it is replaced or deleted. */
  async prepareCheck(path: string, content: GeneratedFile): Promise<FileCheck> {
    const file = await open(path).catch(() => undefined);
    if (file === undefined) return () => false;
    const check = (): Promise<boolean> => content.equals(readParts(file)).catch(() => false);
    if (content.length > PART_BYTES && this.#open.size < MAX_OPEN_FILES && !this.#isClosed) {
      this.#open.add(file);
      return check;
    }
    const isIntact = await check();
    await file.close();
    return () => isIntact;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    await Promise.allSettled([
      ...this.#writes.keys(),
      ...[...this.#open].map((file) => file.close()),
    ]);
  }
}

/** Each part is valid until the next one is read. */
async function* readParts(file: FileHandle): AsyncIterable<Uint8Array> {
  const buffer = new Uint8Array(Math.min(PART_BYTES, (await file.stat()).size + 1));
  for (;;) {
    const { bytesRead } = await file.read(buffer, 0, buffer.length, null);
    if (bytesRead === 0) return;
    yield buffer.subarray(0, bytesRead);
  }
}
