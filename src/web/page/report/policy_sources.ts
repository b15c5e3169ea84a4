// Finds the policies of a report, and keeps those with the same file name apart.

import { dirname, relative } from "node:path";
import { findMatrixMembers } from "../../../lab/run_folder/matrix.ts";
import type { RunFolder } from "../../../lab/run_folder/mod.ts";

export interface PolicySource {
  /** The shortest end of the path that no other policy has, such as `new/policy.mjs`. */
  readonly name: string;
  /** The folder to which `name` is relative. */
  readonly folder: string;
  /** The saved code. Runs of earlier releases have none. */
  readonly text: string | undefined;
}

/** Returns the run's policy, or each policy in its matrix. */
export async function loadPolicies(run: RunFolder): Promise<PolicySource[]> {
  const members = await findMatrixMembers(run);
  const texts = new Map<string, string | undefined>();
  for (const folder of [...members.map(({ folder }) => folder), run]) {
    const { policy } = (await folder.schedule()).cluster;
    if (policy !== undefined) texts.set(policy, await folder.policyCode());
  }
  return [...texts].map(([path, text]) => {
    const folder = findDistinctBase(path, [...texts.keys()].filter((other) => other !== path));
    return { name: relative(folder, path), folder, text };
  });
}

function findDistinctBase(path: string, others: readonly string[]): string {
  const isAmbiguous = (base: string): boolean =>
    others.some((other) => other.endsWith(path.slice(base.length)));
  let base = dirname(path);
  while (isAmbiguous(base) && dirname(base) !== base) base = dirname(base);
  return base;
}
