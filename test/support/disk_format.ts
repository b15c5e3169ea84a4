// The file system features of the simulated disks in the sharing tests, chosen with `TEST_DISK`.

import process from "node:process";
import type { DiskFormat } from "../../src/simulation/disk/disk_model.ts";

/** The values of `TEST_DISK`. */
export const DISK_FORMATS: Readonly<Record<string, DiskFormat>> = {
  "ignores-case": { ignoresCase: true },
  "no-hard-links": { hardLinks: false },
};

const chosen = process.env["TEST_DISK"];
if (chosen && !(chosen in DISK_FORMATS)) {
  throw new Error(`TEST_DISK must be ${Object.keys(DISK_FORMATS).join(" or ")}, got ${chosen}`);
}

/** The format for this test run. By default, disks are case-sensitive and have hard links. */
export const TEST_DISK: DiskFormat = chosen ? DISK_FORMATS[chosen]! : {};
