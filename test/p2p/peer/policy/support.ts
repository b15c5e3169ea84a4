import {
  createCluster,
  type Policy,
  type SimulatedCluster,
  type SimulatedClusterOptions,
} from "../../../../src/mod.ts";
import { ROOT } from "../../../docs/troupe.ts";

export const CHUNK: number = 256 * 1024;

/** Starts a simulated cluster with `policy`, in which `peer-1` is the only voter. */
export function startWith(
  policy: Policy,
  options: Partial<SimulatedClusterOptions> = {},
): Promise<SimulatedCluster> {
  Object.assign(globalThis, { policyUnderTest: policy });
  return createCluster({
    runtime: "simulation",
    seed: 1,
    peers: 4,
    voters: 1,
    profile: "wan",
    policy: new URL("test/p2p/peer/policy/delegating_policy.mjs", ROOT),
    ...options,
  });
}
