// Converts `--policy` and `--param` of `troupe up` to cluster options.

import { parseYamlValue } from "../../lab/scenario/yaml_values.ts";
import type { ClusterOptions } from "../../p2p/cluster/api.ts";
import { UsageError } from "../errors.ts";
import { resolveUserPath } from "../paths.ts";

export interface PolicyOptions {
  readonly policy?: string;
  /** Assignments such as `credit=2`. */
  readonly param?: readonly string[];
}

/** @throws UsageError if a `--param` is malformed or has no policy */
export async function resolvePolicyOptions(
  { policy, param = [] }: PolicyOptions,
  cwd: string,
): Promise<Pick<ClusterOptions, "policy" | "params">> {
  if (policy === undefined) {
    if (param.length === 0) return {};
    throw new UsageError("--param has no effect without --policy");
  }
  const params = Object.fromEntries(await Promise.all(param.map(parseParam)));
  return { policy: resolveUserPath(cwd, policy), params };
}

/** Reads the value as YAML, so that it means the same as in a scenario file. */
async function parseParam(text: string): Promise<[name: string, value: unknown]> {
  const yaml = await import("yaml");
  const message = `--param is "${text}", expected name=value, such as credit=2 or "ids=[1, 2]"`;
  const at = text.indexOf("=");
  if (at <= 0) throw new UsageError(message);
  try {
    return [text.slice(0, at).trim(), parseYamlValue(yaml, text.slice(at + 1))];
  } catch (cause) {
    throw new UsageError(message, { cause });
  }
}
