// Lists the names in a cluster's registry, as data and as a table.

import { uriOf } from "../p2p/peer/args.ts";
import { PEER_PREFIX } from "../p2p/peer/directory.ts";
import type { CliCluster } from "./control/cli_cluster.ts";
import { printable } from "../actors/util/text.ts";
import { formatTable } from "./text/columns.ts";

export interface RegistryRow {
  readonly name: string;
  /**
   * The ID of the peer that owns the name. `owner` and `uri` are absent if the actor is not a peer.
   */
  readonly owner?: string;
  readonly uri?: string;
  /** The ID of the actor to which the name refers. */
  readonly actor: string;
  readonly meta: Readonly<Record<string, unknown>>;
}

/** Returns the registered names of a cluster that start with `prefix`, sorted by name. */
export async function listRegistryNames(
  { registry }: Pick<CliCluster, "registry">,
  prefix: string = "",
): Promise<RegistryRow[]> {
  const [names, peers] = await Promise.all([
    registry.list({ prefix }),
    registry.list({ prefix: PEER_PREFIX }),
  ]);
  const owners = new Map(peers.map(({ name, ref }) => [ref.id, name.slice(PEER_PREFIX.length)]));
  return names.map(({ name, ref, meta }) => {
    const owner = owners.get(ref.id);
    const peer = owner === undefined ? {} : { owner, uri: uriOf(owner) };
    return { name, ...peer, actor: ref.id, meta };
  });
}

export function formatRegistryNames(names: readonly RegistryRow[]): string {
  if (names.length === 0) return "No matching name is registered";
  return formatTable(
    ["name", "owner", "actor", "metadata"],
    names.map((
      { name, owner, actor, meta },
    ) => [printable(name), owner ?? "-", actor, formatMetadata(meta)]),
  );
}

function formatMetadata(meta: RegistryRow["meta"]): string {
  const fields = Object.entries(meta).map(([key, value]) =>
    `${key}=${typeof value === "string" ? value : JSON.stringify(value)}`
  );
  return printable(fields.join(" ")) || "-";
}
