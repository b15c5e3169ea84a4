// Loads the policy that a scenario file names, and finds the mistakes that concern it.

import { InvalidOptionError } from "../../actors/mod.ts";
import { checkUploadSlots } from "../../p2p/peer/policy/module.ts";
import type { DataPath, Mistake } from "../core/schedule/problem.ts";
import type { ScenarioFile } from "./scenario_file.ts";
import type { Schedule } from "../core/schedule/schedule.ts";
import { toComparisonFile, toSchedule } from "./to_schedule.ts";

const NO_FOLDER_MESSAGE = "cluster.policy: a policy is local code, which cannot run in the " +
  "browser or in a scenario without a folder. Use troupe run <file>.";

/** The absolute path of a usable policy, or a mistake. Has neither if there is no policy. */
interface InspectedPolicy {
  readonly path?: string;
  readonly mistake?: Mistake;
}

/**
 * Imports the policies of a valid file's main run and comparison run.
 *
 * @param folder the file's folder. Without it, the text may come from anywhere, and no code is loaded.
 */
export async function inspectPolicies(
  file: ScenarioFile,
  folder: string | undefined,
): Promise<{ readonly main: InspectedPolicy; readonly without: InspectedPolicy }> {
  const main = await inspectPolicy(file, folder, []);
  if (file.without === undefined || main.mistake !== undefined) return { main, without: {} };
  return { main, without: await inspectPolicy(toComparisonFile(file), folder, ["without"]) };
}

async function inspectPolicy(
  file: ScenarioFile,
  folder: string | undefined,
  within: DataPath,
): Promise<InspectedPolicy> {
  if (file.cluster?.policy === undefined) return {};
  const { cluster, params = {} } = toSchedule(file);
  if (cluster.policy === undefined) return {};
  let at: DataPath = [...within, "cluster", "policy"];
  if (folder === undefined) return { mistake: { path: at, message: NO_FOLDER_MESSAGE } };
  const { loadPolicy } = await import("../../p2p/cluster/load_policy.ts");
  try {
    const { path, name, hooksInCluster } = await loadPolicy({ ...cluster, params }, folder);
    if (!hooksInCluster.includes("chooseUpload")) return { path };
    for (const [i, { uploads }] of (file.work ?? []).entries()) {
      at = ["work", i, "uploads"];
      if (typeof uploads === "number") checkUploadSlots(uploads, name);
    }
    return { path };
  } catch (error) {
    if (!(error instanceof InvalidOptionError)) throw error;
    return { mistake: { path: at, message: error.message } };
  }
}

/** Returns `schedule` with another path for its policy, or unchanged without a `path`. */
export function withPolicyPath(schedule: Schedule, path: string | undefined): Schedule {
  if (path === undefined) return schedule;
  return { ...schedule, cluster: { ...schedule.cluster, policy: path } };
}
