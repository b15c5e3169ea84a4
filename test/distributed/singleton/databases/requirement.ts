// Decides whether a test that needs a database server runs.

import process from "node:process";
import { type DatabaseKind, whyMissing } from "../../../support/databases/databases.ts";

/**
 * Returns the options of a test that needs `kind`. If the server is not installed, the test is
 * skipped, except that with `CI=true` it runs and fails.
 */
export function needs(kind: DatabaseKind): { readonly skip: string | false } {
  const isRequired = process.env["CI"] === "true";
  return { skip: !isRequired && (whyMissing(kind) ?? false) };
}
