// Assigns each shared file version its origin, which consists of the IDs of its shared folder and a
// sequence number.

import type { ActorContext } from "../../../actors/mod.ts";
import { hexHashOf, isSameShare, type Origin } from "../../sharing/mod.ts";
import type { SharedFolders } from "./shared_folders.ts";

/**
 * The IDs that identify a shared folder to other peers. `identity` holds the directory's device,
 * inode and creation time, from which the `dir` ID is derived.
 */
interface Share extends Omit<Origin, "n"> {
  readonly identity: string | undefined;
}

/**
 * Derives the IDs of a peer's shared folders, and assigns sequence numbers to the file versions and
 * deletions in those folders.
 */
export class Origins {
  readonly #ctx: Pick<ActorContext, "clock" | "hashing">;
  readonly #peer: string;
  readonly #folders: SharedFolders;
  /** A cache, indexed by the folder's local number. */
  readonly #shares: Share[] = [];
  #lastSequence = 0;

  constructor(ctx: Pick<ActorContext, "clock" | "hashing">, peer: string, folders: SharedFolders) {
    this.#ctx = ctx;
    this.#peer = peer;
    this.#folders = folders;
  }

  /** Returns the identifiers of a shared folder, which are the same after a restart. */
  shareOf(folder: number): Omit<Origin, "n"> {
    const identity = this.#folders.states.identity(folder);
    const known = this.#shares[folder];
    if (known !== undefined && known.identity === identity) return known;
    const idOf = (text: string): string =>
      hexHashOf(this.#ctx.hashing, `${this.#peer}\0${text}`).slice(0, 16);
    const dir = identity === undefined ? undefined : idOf(identity);
    const share = { by: idOf(this.#folders.path(folder)), dir, identity };
    this.#shares[folder] = share;
    return share;
  }

  /** Returns the origin of a version: the IDs of its shared folder, and its sequence number `n`. */
  originOf(folder: number, n: number): Origin {
    const { by, dir } = this.shareOf(folder);
    return dir === undefined ? { by, n } : { by, n, dir };
  }

  /** Returns whether a version came from one of the folders that this peer shares now. */
  isOwn(origin: Origin | undefined): boolean {
    return this.#folders.numbers.some((folder) => isSameShare(origin, this.originOf(folder, 0)));
  }

  /**
   * Returns the next sequence number for a file version or deletion. The number is at least the
   * wall-clock time, so it exceeds all earlier numbers even if the stored index was lost.
   */
  readonly nextSequence = (): number =>
    this.#lastSequence = Math.max(this.#lastSequence + 1, Math.floor(this.#ctx.clock.wall()));

  /** Ensures that all further sequence numbers exceed `n`. */
  continueAfter(n: number): void {
    this.#lastSequence = Math.max(this.#lastSequence, n);
  }
}
