// `troupe keys`: lists, shows and repairs the stored keys of an observed program.

import { buffer } from "node:stream/consumers";
import { type Command, Option } from "commander";
import { decodeUtf8 } from "../../../actors/codec/json.ts";
import { keyOf, prefixOf } from "../../../actors/key_protocol/routing.ts";
import { formatValue, listStoredFacts } from "../../../actors/observer/durable_keys.ts";
import type { KeysReply, KeysRequest } from "../../../actors/observer/protocol.ts";
import { pluralize, printable } from "../../../actors/util/text.ts";
import { connectToProcess, formatClusterOption } from "../../control/discovery.ts";
import { RemoteSystem } from "../../control/remote_system.ts";
import { ConsoleError, UsageError } from "../../errors.ts";
import { EXIT } from "../../exit_codes.ts";
import type { Io } from "../../io.ts";
import { integerParser } from "../../parser/parse_options.ts";
import { jsonLine } from "../../text/json.ts";
import type { CliCommand } from "../command.ts";
import { addClusterOption, type ClusterOption, useConnection } from "./with_cluster.ts";

const CHANGES = ["set", "delete", "retry", "discard"] as const;
const PAGE_SIZE = 100;

interface KeysOptions extends ClusterOption, Pick<KeysRequest, "prefix" | "after" | "limit"> {
  readonly set?: string;
  readonly delete?: true;
  readonly retry?: true | number;
  readonly discard?: true | number;
}

export const keys: CliCommand = {
  examples: [
    ["troupe keys cart --prefix a", "list the stored keys of the keyed() child cart"],
    ["troupe keys cart/ada", "show a key's value, alarm, collections and messages"],
    ["troupe keys cart/ada --set '[]'", "replace the value, and print the old value"],
    ["troupe keys cart/ada --retry", "queue the key's failed messages again"],
  ],
  completes: [[]],
  needsNoCleanup: true,
  configure(command: Command): void {
    const parseId = integerParser(1, Number.MAX_SAFE_INTEGER);
    addClusterOption(command.argument("<name>", "keyed() child to list, or child/key"))
      .option("--prefix <text>", "list only the keys that start with this text")
      .option("--after <key>", "last key of the previous page")
      .option("--limit <n>", `keys per page (default: ${PAGE_SIZE})`, integerParser(1, 10_000));
    const changes = [
      new Option("--set <json>", "replace the value; - reads it from stdin"),
      new Option("--delete", "delete the key with its entries, messages and saved outcomes"),
      new Option("--retry [id]", "retry a failed message (default: all)").argParser(parseId),
      new Option("--discard [id]", "discard any message (default: all failed ones)").argParser(
        parseId,
      ),
    ];
    for (const option of changes) {
      command.addOption(option.conflicts(CHANGES.filter((name) => name !== option.name())));
    }
  },
  async run(options: KeysOptions, context) {
    const { io, json, quiet, args: [name = ""] } = context;
    const request = await toRequest(name, options, io);
    const { action, child, key, limit } = request;
    const remote = await connectToProcess(io.env, options.cluster, formatClusterOption);
    const effect = action === "list" || action === "get" ? "looks" : "changes";
    return await useConnection(remote, context, options.cluster, effect, async () => {
      const cluster = remote.info.name;
      if (!(remote instanceof RemoteSystem)) {
        throw new UsageError(`${cluster} is a cluster, which has no stored keys`);
      }
      const reply = await remote.keys(request);
      const lines = describeReply(printable(name), request, reply);
      const next = reply.keys?.[limit! - 1];
      if (json) io.stdout.write(jsonLine({ cluster, child, key, ...reply, next }));
      else io.stdout.write(lines.map((line) => `${line}\n`).join(""));
      if (json || quiet) return EXIT.ok;
      if (lines.length === 0) io.stderr.write("No keys found\n");
      if (next !== undefined) io.stderr.write("For the next page, pass the last key to --after\n");
      return EXIT.ok;
    });
  },
};

async function toRequest(name: string, options: KeysOptions, io: Io): Promise<KeysRequest> {
  const { prefix, after, limit, set, retry, discard } = options;
  const action = CHANGES.find((change) => options[change] !== undefined);
  const child = prefixOf(name);
  if (child === undefined) {
    if (action !== undefined) throw new UsageError(`--${action} needs a key, such as cart/ada`);
    return { action: "list", child: name, prefix, after, limit: limit ?? PAGE_SIZE };
  }
  if ((prefix ?? after ?? limit) !== undefined) {
    throw new UsageError("--prefix, --after and --limit need the name of a child, without a key");
  }
  const json = set !== "-" ? set : await buffer(io.stdin).then(decodeUtf8).catch((error) => {
    throw new UsageError(`Cannot read the value: ${error.message}`);
  });
  const id = [retry, discard].find((value) => typeof value === "number");
  return { action: action ?? "get", child, key: keyOf(name), json, id };
}

/** @throws ConsoleError if the key or the message does not exist */
function describeReply(name: string, { action, id }: KeysRequest, reply: KeysReply): string[] {
  const { keys, stored, previous, deleted, count = 0 } = reply;
  if (stored === null || deleted === false) throw new ConsoleError(`Nothing is stored for ${name}`);
  if (keys !== undefined) return keys.map(printable);
  if (stored !== undefined) {
    return [["Value", formatValue(stored.value)], ...listStoredFacts(stored, Date.now())]
      .map(([term, text]) => `${term!.padEnd(12)} ${text}`);
  }
  if (action === "delete") return [`deleted ${name}`];
  if (action === "set") {
    return previous === undefined
      ? [`set the value of ${name}, which had none`]
      : [`replaced the value of ${name}, which was:`, formatValue(previous)];
  }
  const noun = id && action === "discard" ? "message" : "failed message";
  if (id && count === 0) throw new ConsoleError(`${name} has no ${noun} ${id}`);
  const verb = action === "retry" ? "queued" : "discarded";
  return [`${verb} ${pluralize(count, noun)} of ${name}`];
}
