// What a machine notes beside its votes: which network they are of, and whether another machine has ever been in it.
import { existsSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { writePrivateLine } from "./private_folder.ts";

/** Files of one line. */
export interface NoteFiles {
  /** Undefined where there is none. */
  read(file: string): string | undefined;
  write(file: string, line: string): void;
  /** Unlike a removal, this is safe from a power cut without a sync of the folder, which not every system has. */
  empty(file: string): void;
  remove(file: string): void;
}

const ON_DISK: NoteFiles = {
  read: (file) => existsSync(file) ? readFileSync(file, "utf8").trim() : undefined,
  write: writePrivateLine,
  empty: (file) => writeFileSync(file, "", { flush: true }),
  remove: (file) => rmSync(file, { force: true }),
};

/**
 * The file `network` names the network, as long as others may count on the votes beside it. `network.alone` names it too, until another machine
 * comes to its founder. Whatever is missing of the second is taken to mean that one came.
 */
export class NetworkNote {
  readonly #file: string;
  readonly #alone: string;
  readonly #files: NoteFiles;

  constructor(file: string, files: NoteFiles = ON_DISK) {
    this.#file = file;
    this.#alone = `${file}.alone`;
    this.#files = files;
  }

  get folder(): string {
    return dirname(this.#file);
  }

  /** Undefined also where nothing is left of what was written, as after a power cut. */
  get network(): string | undefined {
    return this.#files.read(this.#file) || undefined;
  }

  /** Whether another machine may have known this one. */
  get met(): boolean {
    const { network } = this;
    return network !== undefined && this.#files.read(this.#alone) !== network;
  }

  /** @param alone whether it was founded here, and nobody has come */
  keep(network: string, alone: boolean): void {
    if (alone) this.#files.write(this.#alone, network);
    this.#files.write(this.#file, network);
  }

  /** Another machine has come. */
  meet(): void {
    if (this.#files.read(this.#alone)) this.#files.empty(this.#alone);
  }

  /** Nobody counts on the votes any more. */
  drop(): void {
    this.#files.remove(this.#file);
    this.#files.remove(this.#alone);
  }
}
