// The latency, failures and capacity of a simulated disk, and their validation.

import { InvalidOptionError } from "../../actors/mod.ts";
import type { DiskAccess } from "../../actors/cell/intercept.ts";
import type { DiskFormat } from "./disk_model.ts";
import { checkLatency, type Latency } from "../network/latency.ts";

/** The latency, failures and capacity of a simulated disk. */
export interface DiskRules {
  /**
   * The distribution of the time that an operation takes, in milliseconds. Operations on one disk
   * finish in the order in which they started.
   */
  readonly latency: Latency;
  /** The factor by which every operation is slowed down. Must be greater than 0. Default: 1. */
  readonly slow: number;
  /** The fraction of operations that fail with `EIO`, from 0 to 1. Default: 0. */
  readonly failing: number;
  /** Whether operations that need more space fail with `ENOSPC`. Default: `false`. */
  readonly full: boolean;
  /** Whether operations that modify the disk fail with `EROFS`. Default: `false`. */
  readonly readOnly: boolean;
  /** The size of the disk in bytes. Writes beyond it fail with `ENOSPC`. Default: 1 TiB. */
  readonly capacity: number;
}

/** @throws InvalidOptionError naming the invalid feature */
export function checkedFormat({ ignoresCase = false, hardLinks = true }: DiskFormat): DiskFormat {
  checkBooleans({ ignoresCase, hardLinks });
  return { ignoresCase, hardLinks };
}

function checkBooleans(values: Readonly<Record<string, unknown>>): void {
  for (const [name, is] of Object.entries(values)) {
    if (typeof is !== "boolean") throw new InvalidOptionError(name, is, "true or false");
  }
}

/** @throws InvalidOptionError naming the invalid rule */
export function mergeDiskRules(rules: DiskRules, changes: Partial<DiskRules>): DiskRules {
  const changed = { ...rules, ...changes };
  const { latency, slow, failing, full, readOnly, capacity } = changed;
  checkLatency(latency);
  checkBooleans({ full, readOnly });
  if (!(slow > 0 && slow < Infinity)) {
    throw new InvalidOptionError("slow", slow, "a number greater than 0");
  }
  if (!(failing >= 0 && failing <= 1)) {
    throw new InvalidOptionError("failing", failing, "a number from 0 to 1");
  }
  if (!(capacity >= 0)) {
    throw new InvalidOptionError("capacity", capacity, "a non-negative number of bytes");
  }
  return changed;
}

/** Returns an error code, or `undefined` for success. `u` is a random number in [0, 1). */
export function diskFailure(
  rules: DiskRules,
  access: DiskAccess,
  path: string,
  u: number,
): string | undefined {
  if (path.includes("\0")) return "EINVAL";
  if (rules.readOnly && access !== "looks") return "EROFS";
  if (rules.full && access === "grows") return "ENOSPC";
  return u < rules.failing ? "EIO" : undefined;
}
