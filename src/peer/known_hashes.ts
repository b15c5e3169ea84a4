// What a peer notes of its index for its next life.
import type { ActorContext } from "../actor/mod.ts";
import { DiskError, Refusal, SystemClosedError } from "../actor/mod.ts";
import type { Known } from "../sharing/mod.ts";
import { joinName, ManifestStore, PRIVATE_FOLDER, Turns, whyUnsafe } from "../sharing/mod.ts";

/** Milliseconds of hashing that a crash may lose. */
const SAVE_MS = 5_000;

/**
 * Notes hashes, so that no file is hashed again while it stays as it was; and in the folder for downloads, which may outlive all else of a peer, as what
 * each of them came. A note that is lost costs time, and has a download count as somebody's own file until it is asked for again.
 */
export class KnownHashes implements AsyncDisposable {
  readonly #ctx: ActorContext;
  readonly #own: ManifestStore;
  /** Made when the folder for downloads is known. */
  #came: { readonly store: ManifestStore; readonly folder: string; used: boolean } | undefined;
  readonly #all: () => Promise<readonly Known[]>;
  /** What is not in a store yet. */
  #unsaved: Known[] = [];
  #savedAt = -Infinity;
  /** Settles when all that is being written is. */
  #saving: Promise<void> = Promise.resolve();

  /** @param all gives all there is to note */
  constructor(ctx: ActorContext, own: ManifestStore, all: () => Promise<readonly Known[]>) {
    this.#ctx = ctx;
    this.#own = own;
    this.#all = all;
  }

  /**
   * Tells `remember` what an earlier life has noted. To be called once, before anything is.
   *
   * @param downloads the folder for downloads, absolute and without links
   */
  async load(downloads: string, remember: (known: Known) => void): Promise<void> {
    const folder = `${downloads}/${PRIVATE_FOLDER}`;
    const store = new ManifestStore(this.#ctx, `${folder}/came`, "downloads");
    const [own, came] = [await this.#own.load(), await store.load().catch(passRefusal) ?? []];
    this.#came = { store, folder, used: came.length > 0 };
    const here: Known[] = [];
    const turns = new Turns(this.#ctx.clock);
    for (const known of came) {
      const { name, path } = known.file;
      if (whyUnsafe(name) !== undefined) continue;
      const now = joinName(downloads, name);
      if (now === path) here.push(known);
      // The folder was moved since.
      else own.push({ ...known, file: { ...known.file, path: now } });
      await turns.pass();
    }
    for (const known of own.concat(here)) {
      remember(known);
      await turns.pass();
    }
  }

  /** Notes it at the next {@linkcode save}. */
  note(known: Known): void {
    this.#unsaved.push(known);
  }

  /** Saves what was noted, unless that was done just now. */
  saveSometimes(): void {
    if (this.#ctx.clock.now() - this.#savedAt >= SAVE_MS) void this.save();
  }

  /** Saves what was noted; settles when all that was noted so far is saved. */
  save(): Promise<void> {
    this.#savedAt = this.#ctx.clock.now();
    return this.#then(async () => {
      const [own, came] = divided(this.#unsaved.splice(0));
      if (own.length > 0) await this.#own.add(own).catch(passRefusal);
      if (came.length === 0) return;
      await (await this.#downloads()).add(came).catch(async (error: unknown) => {
        if (!(error instanceof DiskError) || error.code !== "ENOENT") throw error;
        // Somebody has emptied the folder.
        await this.#saveAll();
      });
    });
  }

  /** Saves all there is, and forgets what is gone. */
  saveAll(): void {
    void this.#then(() => this.#saveAll());
  }

  async #saveAll(): Promise<void> {
    this.#unsaved = [];
    const [own, came] = divided(await this.#all());
    await this.#own.save(own).catch(passRefusal);
    if (came.length > 0 || this.#came?.used === true) await (await this.#downloads()).save(came);
  }

  async #downloads(): Promise<ManifestStore> {
    const came = this.#came!;
    came.used = true;
    await this.#ctx.disk.makeDirectory(came.folder);
    return came.store;
  }

  #then(work: () => Promise<void>): Promise<void> {
    return this.#saving = this.#saving.then(work).catch(passRefusal);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.save();
  }
}

/** What began here, and what came. */
function divided(all: readonly Known[]): [Known[], Known[]] {
  return [
    all.filter(({ came }) => came === undefined),
    all.filter(({ came }) => came !== undefined),
  ];
}

function passRefusal(error: unknown): undefined {
  // A peer that ended meanwhile notes nothing any more.
  if (!(error instanceof Refusal || error instanceof SystemClosedError)) throw error;
}
