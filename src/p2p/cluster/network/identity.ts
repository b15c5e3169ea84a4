// Stores a machine's key and networks between runs.

import { randomBytes } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import * as z from "zod";
import { InvalidOptionError } from "../../../actors/mod.ts";
import { MEMBER_LIST_SCHEMA } from "../../../distributed/net/messages.ts";
import { EMPTY_MEMBER_LIST, Roster } from "../../../distributed/net/membership/roster.ts";
import { MACHINES, privateFolderOf, writePrivate } from "../folders/private_folder.ts";
import {
  NETWORKS,
  NO_FINGERPRINT,
  type SavedNetwork,
  withoutMembership,
} from "./saved_networks.ts";

/** The length of an Ed25519 key. */
const KEY_BYTES = 32;

/** The files in which earlier versions of troupe stored the ID of this machine's network. */
const LEGACY_FILES = ["network", "network.alone"] as const;

/** Loads and saves the networks that a machine has been a member of. */
export interface MembershipStore {
  /** The networks at startup, most recent first. */
  readonly networks: readonly SavedNetwork[];
  keep(networks: readonly SavedNetwork[]): void;
}

/** An invalid value is ignored, because the options or other machines can supply it again. */
const optional = <T>(schema: z.ZodType<T>) => schema.optional().catch(undefined);

/** The fields that earlier releases saved next to the key, for their only network. */
const MEMBERSHIP = z.object({
  port: optional(z.number().int().min(1).max(65_535)),
  known: optional(MEMBER_LIST_SCHEMA),
  join: optional(z.array(z.string())),
  net: optional(z.string()),
});

/** The schema of the file `machine`, which stores this machine's key and networks. */
const SAVED = MEMBERSHIP.extend({
  key: z.string().transform((text) => new Uint8Array(Buffer.from(text, "base64")))
    .refine(({ length }) => length === KEY_BYTES),
  founder: optional(z.boolean()),
  networks: z.array(MEMBERSHIP.extend({
    folder: z.string().regex(new RegExp(`^(${NETWORKS}/[0-9a-z]+)?$`)),
    fingerprint: z.string().optional(),
    formerId: optional(z.string()),
    creates: optional(z.boolean()),
    downloads: optional(z.array(z.string())),
    legacy: optional(z.boolean()),
  })).optional(),
});

/** A machine's private key and networks, stored in the file `machine` in the machine's folder. */
export class Identity implements MembershipStore {
  /** The private key. */
  readonly key: Uint8Array;
  readonly networks: readonly SavedNetwork[];
  /** Whether an early release created a network here, which needed no `listen` option. */
  readonly isLegacyFounder: boolean;
  readonly #folder: string;

  /**
   * Reads the identity in `folder`. Generates a new key if the file is missing or damaged.
   *
   * @param anew whether to generate a new key in any case
   * @throws the file system's error if the file exists but cannot be read
   */
  constructor(folder: string, anew: boolean = false) {
    this.#folder = folder;
    const saved = readSaved(folder);
    const networks = saved?.networks ?? readEarlierRelease(folder, saved);
    this.key = saved === undefined || anew ? new Uint8Array(randomBytes(KEY_BYTES)) : saved.key;
    this.networks = anew ? networks.map(withoutMembership) : networks;
    this.isLegacyFounder = saved?.founder === true && this.networks[0]?.legacy === true;
  }

  /**
   * Saves the key and `networks` in one atomic write, and then removes the files that earlier
   * releases used.
   *
   * @throws the file system's error if the write fails
   */
  keep(networks: readonly SavedNetwork[]): void {
    mkdirSync(this.#folder, { recursive: true });
    const key = Buffer.from(this.key).toString("base64");
    writePrivate(identityPath(this.#folder), { key, networks });
    for (const name of LEGACY_FILES) rmSync(join(this.#folder, name), { force: true });
    const bans = banListPath(this.#folder);
    if (existsSync(bans) && !hasOldMachine(dirname(bans))) rmSync(bans, { force: true });
  }
}

/** Returns the network that an earlier release left in `folder`, if any. Its files stay there. */
function readEarlierRelease(
  folder: string,
  saved: z.output<typeof SAVED> | undefined,
): SavedNetwork[] {
  // The file `machine` is lost, so the downloads in `folder` may belong to any of several networks.
  if (saved === undefined && existsSync(join(folder, NETWORKS))) {
    return [{ folder: "", fingerprint: NO_FINGERPRINT }];
  }
  const bans = readBanList(folder);
  if (saved === undefined && bans.length === 0) return [];
  const { known = EMPTY_MEMBER_LIST, ...options } = MEMBERSHIP.parse(saved ?? {});
  const network = known.network ?? (saved && readLine(join(folder, LEGACY_FILES[0])));
  const roster = new Roster("", { ...known, network });
  roster.setBans([...roster.refused, ...bans]);
  return [{ ...options, folder: "", known: roster.all, legacy: known.network === undefined }];
}

export function identityPath(folder: string): string {
  return join(folder, "machine");
}

/** @throws the file system's error if the key file exists but cannot be read */
export function hasIdentity(folder: string): boolean {
  return readSaved(folder) !== undefined;
}

/**
 * Reads and validates the `machine` file in `folder`. Returns undefined if the file is missing or
 * damaged. Read errors are thrown, because a new key would overwrite a key that may be intact.
 */
function readSaved(folder: string): z.output<typeof SAVED> | undefined {
  const text = readLine(identityPath(folder));
  try {
    return SAVED.parse(JSON.parse(text ?? ""));
  } catch {
    return undefined;
  }
}

/** Returns the trimmed content of `file`, or `undefined` if the file is missing or empty. */
function readLine(file: string): string | undefined {
  return existsSync(file) ? readFileSync(file, "utf8").trim() || undefined : undefined;
}

/**
 * Reads the ban list that earlier releases shared among all machines below one `.troupe` folder.
 *
 * @throws InvalidOptionError if the file is damaged, because ignoring it could lift a ban
 */
function readBanList(folder: string): { name: string; key?: string | undefined }[] {
  const file = banListPath(folder);
  const text = readLine(file) ?? "[]";
  try {
    return z.array(z.object({ name: z.string(), key: z.string().optional() })).parse(
      JSON.parse(text),
    );
  } catch {
    throw new InvalidOptionError(file, text, "a JSON array of banned machines; delete the file");
  }
}

/** Returns whether a machine below the folder `.troupe` has yet to import the shared ban list. */
function hasOldMachine(troupe: string): boolean {
  const machines = join(troupe, MACHINES);
  return existsSync(machines) &&
    readdirSync(machines).some((name) => readSaved(join(machines, name))?.networks === undefined);
}

function banListPath(folder: string): string {
  return join(privateFolderOf(folder) ?? folder, "refused");
}
