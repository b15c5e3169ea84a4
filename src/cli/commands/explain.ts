// `troupe explain`: looks up a word in the error codes, events, checks and glossary.

import type { Command } from "commander";
import { nearest, printable } from "../../actors/util/text.ts";
import { EVENTS, resolveEventKind } from "../../p2p/cluster/events/event_table.ts";
import { explain as topicCalled, type Topic, TOPICS } from "../../lab/report/explanations.ts";
import { UsageError } from "../errors.ts";
import { EXIT, EXIT_CODES } from "../exit_codes.ts";
import { CODES } from "../explain/codes.ts";
import { findGlossaryEntry, GLOSSARY_ENTRIES } from "../explain/glossary.ts";
import { manualPage } from "../paths.ts";
import { jsonLine } from "../text/json.ts";
import type { CliCommand } from "./command.ts";

export const explain: CliCommand = {
  examples: [
    ["troupe explain lease", "explain a term"],
    ["troupe explain split brain", "explain the two-word term 'split brain'"],
    ["troupe explain noproc", "explain an error code"],
    ["troupe explain peer.role", "explain an event kind and list its fields"],
    [
      "troupe explain single-server",
      "explain the check single-server, and what to inspect if it fails",
    ],
  ],
  completes: [listExplainableWords()],
  configure: (command: Command) =>
    void command.argument(
      "<word...>",
      "word to explain (case-insensitive): a term, error code, exit code, event kind, check, invariant or mutant",
    ),
  run(_options, { io, out, json, args }) {
    const word = args.join(" ");
    const found = lookup(word);
    if (found === undefined) {
      const suggestion = nearest(word, listExplainableWords());
      throw new UsageError(
        `No explanation found for "${
          printable(word)
        }", expected a term, error code, event kind or check` +
          (suggestion === undefined ? "" : `; did you mean "${suggestion}"?`),
      );
    }
    const { kind, name, text, data, page } = found;
    const more = page === undefined ? "" : `\n  more: ${manualPage(page, io.cwd)}`;
    const carries = data === undefined || data === "" ? "" : `\n  fields: ${data}`;
    io.stdout.write(
      json ? jsonLine(found) : `${out.bold(name)} (${kind})\n  ${text}${carries}${more}\n`,
    );
    return Promise.resolve(EXIT.ok);
  },
};

interface Explanation {
  readonly kind: "word" | "error" | "event" | "exit code" | "check" | "statistic" | "mutant";
  readonly name: string;
  readonly text: string;
  /** For an event, the comma-separated names of its fields. */
  readonly data?: string;
  /** The manual page with more detail, such as `reference/raft.md`. */
  readonly page?: string;
}

function listExplainableWords(): string[] {
  return [
    ...TOPICS.flatMap(({ name, also = [] }) => [name, ...also]),
    ...Object.keys(CODES),
    ...EVENTS.keys(),
    ...EXIT_CODES.map(({ code }) => String(code)),
    ...GLOSSARY_ENTRIES.flatMap(({ names }) => names),
  ];
}

/**
 * Explains an error code, event kind, exit code, check, invariant, statistic, mutant or glossary
 * term. Ignores letter case and word separators. Election events can omit the `election.` prefix.
 * A code that is also a term gets both explanations. Returns undefined for an unknown word.
 */
export function lookup(word: string): Explanation | undefined {
  const exact = lookupExactly(word.trim());
  if (exact !== undefined) return exact;
  const spelled = listExplainableWords().find((name) =>
    normalizeTerm(name) === normalizeTerm(word)
  );
  return spelled === undefined ? undefined : lookupExactly(spelled);
}

function normalizeTerm(term: string): string {
  return term.toLowerCase().replaceAll(/[\s_.-]+/g, "");
}

/** Combines the explanations if `name` is both an identifier and a glossary term. */
function lookupExactly(name: string): Explanation | undefined {
  const [named, defined] = [lookupIdentifier(name), findGlossaryEntry(name)];
  if (defined === undefined) return named;
  const { names: [usual], text, page } = defined;
  return named === undefined
    ? { kind: "word", name: usual, text, page: `${page}.md` }
    : { ...named, text: `${named.text}\n  As a term: ${text}`, page: `${page}.md` };
}

/** Looks up everything except glossary terms. */
function lookupIdentifier(name: string): Explanation | undefined {
  const text = getOwn(CODES, name.toLowerCase());
  if (text !== undefined) return { kind: "error", name: name.toLowerCase(), text };
  const exit = EXIT_CODES.find(({ code }) => String(code) === name);
  if (exit !== undefined) return { kind: "exit code", name, text: exit.means };
  const topic = EVENTS.has(name) ? undefined : topicCalled(name);
  return topic === undefined
    ? lookupEvent(name)
    : { kind: topic.kind, name: topic.name, text: formatTopic(topic) };
}

function formatTopic({ also = [], description, more = [] }: Topic): string {
  const invariant = also.length > 0 ? ` (${also.join(", ")})` : "";
  return [`${description}${invariant}`, ...more].join("\n  ");
}

/** Accepts `election.lease_lost`, or a short form such as `lease_lost` or `lease lost`. */
function lookupEvent(word: string): Explanation | undefined {
  const name = resolveEventKind(word.toLowerCase().replaceAll(/[\s-]+/g, "_")) ?? "";
  const row = EVENTS.get(name);
  if (row === undefined) return undefined;
  const data = Object.keys(row.fields).join(", ");
  return { kind: "event", name, text: row.when.replaceAll("`", ""), data };
}

function getOwn<T>(table: Readonly<Record<string, T>>, key: string): T | undefined {
  return Object.hasOwn(table, key) ? table[key] : undefined;
}
