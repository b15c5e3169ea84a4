// The version that `troupe --version` prints and that clusters report.

/** The version of this package. A test checks that it matches package.json and deno.json. */
export const VERSION = "0.14.0";
