// Facts about the operating system that decide whether a test can run.

import process from "node:process";

/** Whether the tests run on Windows or under Wine. */
export const ON_WINDOWS: boolean = process.platform === "win32";

/** Whether the tests run under Wine. See `scripts/checks/wine.sh`. */
export const ON_WINE: boolean = ON_WINDOWS && process.env["WINEPREFIX"] !== undefined;

/** The `skip` option of a test that runs command lines in bash. */
export const NEEDS_BASH: string | false = ON_WINDOWS && "the test runs command lines in bash";
