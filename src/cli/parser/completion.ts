// Computes shell completions for commands, options, and the names of clusters, peers and runs.

import type { Command, Option } from "commander";
import type { CompletionKind } from "../commands/command.ts";
import { connectToClusters } from "../control/discovery.ts";
import type { Io } from "../io.ts";

/** Looks up the names that depend on the running clusters and the saved runs. */
interface CompletionNames {
  clusters(): Promise<readonly string[]>;
  /** Returns peer IDs if one cluster is running, and `cluster/peer` names if several are. */
  peers(): Promise<readonly string[]>;
  /** Returns the IDs of the saved runs in the working directory, newest first. */
  runs(): Promise<readonly string[]>;
}

/** Returns the kind of completion for each operand of the named command. */
type OperandKinds = (command: string) => readonly CompletionKind[];

/**
 * Returns the completions for the last of `words`. An empty result lets the shell complete file
 * names.
 *
 * @param words the arguments after `troupe`, ending with the partial word, which may be empty
 */
export async function listCompletions(
  program: Command,
  words: readonly string[],
  operands: OperandKinds,
  names: CompletionNames,
): Promise<readonly string[]> {
  const typed = words.at(-1) ?? "";
  const before = words.slice(0, -1);
  const at = before.findIndex((word) => !word.startsWith("-"));
  const command = program.commands.find((known) => known.name() === before[at]);
  if (command === undefined) {
    return filterByPrefix(typed, [...listCommandNames(program), ...longOptions(program)]);
  }
  const options = [...command.options, ...program.options];
  const asked = options.find((option) =>
    matchesOption(option, before.at(-1)) && takesValue(option)
  );
  if (asked !== undefined) {
    if (asked.long === "--cluster") return filterByPrefix(typed, await names.clusters());
    if (asked.long === "--peer") return filterByPrefix(typed, await names.peers());
    return filterByPrefix(typed, asked.argChoices ?? []);
  }
  if (typed.startsWith("-")) {
    return filterByPrefix(typed, options.map(({ long }) => long ?? "").filter(Boolean));
  }
  const rest = before.slice(at + 1);
  const given = rest.filter((word, index) =>
    !word.startsWith("-") && !isOptionValue(options, rest, index)
  );
  const kinds = operands(command.name());
  // The last kind also applies to all further operands.
  const kind = kinds[Math.min(given.length, kinds.length - 1)];
  return filterByPrefix(typed, await completeOperand(kind, program, names));
}

/** Returns no candidates for files, which the shell completes itself. */
async function completeOperand(
  kind: CompletionKind | undefined,
  program: Command,
  names: CompletionNames,
): Promise<readonly string[]> {
  if (kind === "cluster") return await names.clusters();
  if (kind === "peer") return [...await names.peers(), "tracker", "random"];
  if (kind === "crash target") {
    return [...await completeOperand("peer", program, names), "registry", "supervisor"];
  }
  if (kind === "run") return ["latest", ...await names.runs()];
  if (kind === "command") return listCommandNames(program);
  return kind === undefined || kind === "file" ? [] : kind;
}

function listCommandNames(program: Command): string[] {
  return program.commands.map((command) => command.name()).filter((name) => !name.startsWith("_"));
}

function longOptions(command: Command): string[] {
  return command.options.map(({ long }) => long ?? "").filter(Boolean);
}

function matchesOption({ long, short }: Option, word: string | undefined): boolean {
  return word !== undefined && (word === long || word === short);
}

function takesValue({ required, optional }: Option): boolean {
  return required || optional;
}

function isOptionValue(
  options: readonly Option[],
  words: readonly string[],
  index: number,
): boolean {
  return options.some((option) => matchesOption(option, words[index - 1]) && takesValue(option));
}

function filterByPrefix(typed: string, names: readonly string[]): string[] {
  return names.filter((name) => name.startsWith(typed));
}

/** How long completion waits for a cluster. It is short because the user has just pressed Tab. */
const COMPLETION_TIMEOUT_MS = 700;

/** Errors result in empty lists, because completion must not print errors. */
export function createNameLookup({ env, cwd }: Pick<Io, "env" | "cwd">): CompletionNames {
  const listClusters = async (): Promise<readonly { name: string; peers: readonly string[] }[]> => {
    const { clusters } = await connectToClusters(env, COMPLETION_TIMEOUT_MS).catch(() => ({
      clusters: [],
    }));
    await Promise.all(clusters.map((cluster) => cluster[Symbol.asyncDispose]()));
    return clusters.map(({ info, peers }) => ({ name: info.name, peers }));
  };
  return {
    clusters: async () => (await listClusters()).map(({ name }) => name),
    peers: async () => {
      const clusters = await listClusters();
      return clusters.flatMap(({ name, peers }) =>
        clusters.length === 1 ? peers : peers.map((peer) => `${name}/${peer}`)
      );
    },
    runs: async () => {
      const { listRuns } = await import("../../lab/run_folder/read.ts");
      return (await listRuns(cwd).catch(() => [])).map(({ id }) => id);
    },
  };
}
