// The part of `troupe crash` that crashes an actor of an observed system.

import { printable } from "../../../actors/util/text.ts";
import { RemoteSystem } from "../../control/remote_system.ts";
import {
  connectToProcess,
  disconnect,
  formatClusterOption,
  socketNames,
} from "../../control/discovery.ts";
import { UsageError } from "../../errors.ts";
import { EXIT } from "../../exit_codes.ts";
import { jsonLine } from "../../text/json.ts";
import type { CliCommand, CommandContext } from "../command.ts";
import { type ClusterOption, getRequestedCluster, useConnection } from "./with_cluster.ts";

/** The options of `troupe crash` that apply only to clusters. */
const CLUSTER_OPTIONS = ["how", "for", "hold"];

/**
 * Returns the handler of `troupe crash`. If the selected process is a plain actor system, the
 * handler crashes one of its actors. If the process is a cluster, the handler calls
 * `crashInCluster`.
 */
export function crashActorOr(crashInCluster: CliCommand["run"]): CliCommand["run"] {
  return async (options, context) => {
    const { env } = context.io;
    const [operand = ""] = context.args;
    // The operand may be `process/actor`, but actor names and IDs can contain slashes too. The text
    // before the first slash therefore selects a process only if a process has that name.
    const [, prefix, rest = ""] = /^([^/]+)\/(.*)$/s.exec(operand) ?? [];
    const named = socketNames(env).find((name) => name === prefix);
    const typed = named ?? (options as ClusterOption).cluster;
    const remote = await connectToProcess(env, typed, formatClusterOption).catch((error) => {
      // If the text before the slash matches no process, it may be a mistyped cluster name. Ignore
      // the connection error in that case, so that `crashInCluster` can report a more helpful
      // error.
      if (prefix === undefined || named !== undefined) throw error;
      return undefined;
    });
    if (!(remote instanceof RemoteSystem)) {
      await disconnect(remote === undefined ? [] : [remote]);
      return await crashInCluster(options, context);
    }
    const selected = getRequestedCluster(named, options as ClusterOption, context);
    return await useConnection(remote, context, selected, "changes", async (system) => {
      if (context.args.length > 1 || CLUSTER_OPTIONS.some((name) => options[name] !== undefined)) {
        throw new UsageError(
          `${system.info.name} is an actor system, so troupe crash takes only the name of an actor`,
          { hint: "--how, --for and --hold apply only to the peers of a cluster." },
        );
      }
      await crashActor(system, named === undefined ? operand : rest, context);
      return EXIT.ok;
    });
  };
}

async function crashActor(
  system: RemoteSystem,
  actor: string,
  { io, json }: CommandContext,
): Promise<void> {
  const { label, id } = await system.crash(actor);
  io.stdout.write(
    json
      ? jsonLine({ cluster: system.info.name, crashed: label, actor: id })
      : `crashed ${printable(label)}${label.startsWith(id) ? "" : ` (${id})`}\n`,
  );
}
