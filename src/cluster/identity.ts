// What a machine keeps from one run to the next: its key, and who is in its network.
import { randomBytes } from "node:crypto";
import { mkdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import * as z from "zod";
import { KNOWN } from "../net/messages.ts";
import type { Known } from "../net/roster.ts";
import { privateFolderOf, writePrivate } from "./private_folder.ts";

/** Bytes that an Ed25519 key is made of. */
const KEY_BYTES = 32;

/** What a machine remembers of its network. */
export interface Memory {
  /** The port at which it was reached last. */
  readonly port?: number | undefined;
  /** Its roster. */
  readonly known?: Known | undefined;
  /** Where it was told to join, and the name that it was told to look for. */
  readonly join?: readonly string[] | undefined;
  readonly net?: string | undefined;
  /** Whether it has ever founded a network. */
  readonly founder?: boolean | undefined;
  /** Whether it came to its present one as a newcomer, also if it founded that once. */
  readonly joined?: boolean | undefined;
}

/** A machine's memory, and who keeps it. */
export interface Remembering {
  readonly memory: Memory;
  keep(memory: Memory): void;
}

/** Whatever is damaged of it is forgotten: the others tell it again. */
const KEPT = z.object({
  key: z.string().transform((text) => new Uint8Array(Buffer.from(text, "base64")))
    .refine(({ length }) => length === KEY_BYTES),
  port: z.number().int().min(1).max(65_535).optional().catch(undefined),
  known: KNOWN.optional().catch(undefined),
  join: z.array(z.string()).optional().catch(undefined),
  net: z.string().optional().catch(undefined),
  founder: z.boolean().optional().catch(undefined),
  joined: z.boolean().optional().catch(undefined),
});

/** In the file `machine` beside the votes; where that lies in a folder `.troupe`, also in `.troupe/machines/<name>`, for the next run. */
export class Identity implements Remembering {
  /** Its private key: 32 bytes that nobody else may see. */
  readonly key: Uint8Array;
  readonly memory: Memory;
  readonly #files: readonly string[];

  /**
   * That of the machine `name` whose cluster is in `folder`; a new one where none can be read, as after a power cut at its very first moment.
   *
   * @param anew whether it is a new one in any case
   */
  constructor(folder: string, name: string, anew: boolean = false) {
    const shared = privateFolderOf(folder);
    this.#files = [join(folder, "machine"), ...shared ? [join(shared, "machines", name)] : []];
    const { key, ...memory } = (anew ? [] : this.#files).map(read).find(Boolean) ?? {};
    this.key = key ?? new Uint8Array(randomBytes(KEY_BYTES));
    this.memory = memory;
  }

  /** @throws the error of the disk */
  keep(memory: Memory): void {
    for (const file of this.#files) {
      mkdirSync(dirname(file), { recursive: true });
      writePrivate(file, { key: Buffer.from(this.key).toString("base64"), ...memory });
    }
  }
}

function read(file: string): Memory & { readonly key?: Uint8Array } | undefined {
  try {
    return KEPT.parse(JSON.parse(readFileSync(file, "utf8")));
  } catch {
    return undefined;
  }
}
