// Types and messages for errors in scenario files. Translates schema errors into the terms that the
// file's author used.

import { show, TroupeError } from "../../../actors/mod.ts";
import { nearest } from "../../../actors/util/text.ts";

/** The keys and array indices that lead to a value in a scenario file. */
export type DataPath = readonly (string | number)[];

/** An error or warning in a scenario file, located by its data path instead of by line. */
export interface Mistake {
  readonly path: DataPath;
  /** Whether the mistake is in the last key of `path` instead of in its value. */
  readonly key?: boolean;
  readonly message: string;
  /** Whether this is only a warning: the file runs, but may not do what its author intended. */
  readonly harmless?: boolean;
}

/** An error or warning in a scenario file, with its location. */
export interface Problem {
  /** The file name, or the override that caused the problem, such as `cluster.peers=many`. */
  readonly file: string;
  /** Line number, starting at 1, or 0 if the location is unknown. */
  readonly line: number;
  /** Column number, starting at 1. */
  readonly column: number;
  /** Description of the problem. */
  readonly message: string;
  /** The text of the source line. */
  readonly text: string;
  /** Number of characters to highlight, starting at `column`. */
  readonly length: number;
}

/**
 * A scenario file is invalid, so the scenario did not run. Run `troupe check` on the file to list
 * every problem with its line.
 */
export class ScenarioError extends TroupeError {
  /** The error code, `scenario`. */
  readonly code = "scenario";
  /** All problems found in the file. */
  readonly problems: readonly Problem[];

  /** Creates the error for `problems`, which must not be empty. */
  constructor(problems: readonly Problem[]) {
    const { file, line, column, message } = problems[0]!;
    const more = problems.length > 1 ? ` (and ${problems.length - 1} more)` : "";
    super(`${file}${line > 0 ? `:${line}:${column}` : ""}  ${message}${more}`);
    this.problems = problems;
  }
}

/**
 * Formats a problem for a terminal: its location, its message, and the source line with a caret.
 */
export function problemLines({ file, line, column, message, text, length }: Problem): string[] {
  if (line === 0) return [`${file}  ${stripControlCharacters(message)}`];
  const number = String(line).padStart(5);
  return [
    `${file}:${line}:${column}  ${stripControlCharacters(message)}`,
    `${number} | ${stripControlCharacters(text)}`,
    `${" ".repeat(number.length)} | ${" ".repeat(column - 1)}${"^".repeat(Math.max(1, length))}`,
  ];
}

/** Control characters could misalign the caret or control the terminal. */
function stripControlCharacters(text: string): string {
  return text.replace(/\p{Cc}/gu, " ");
}

/** Formats a path for messages, such as `faults[2].who`. */
export function formatPath(path: DataPath): string {
  return path.map((part) => typeof part === "number" ? `[${part}]` : `.${part}`).join("").replace(
    /^\./,
    "",
  );
}

/** The error message for a `//` comment, which YAML parses as ordinary text. */
export const SLASH_COMMENT_MESSAGE = "comments must start with #, even in JSON files";

/** The fields of a zod validation issue that `explainIssue` reads. */
export interface ZodIssue {
  readonly code: string;
  readonly path: readonly PropertyKey[];
  readonly message: string;
  readonly keys?: readonly string[];
  readonly options?: readonly unknown[];
  readonly values?: readonly unknown[];
  readonly expected?: string;
  readonly minimum?: unknown;
  readonly maximum?: unknown;
}

/** The fields of a JSON Schema node that error messages use. */
interface SchemaNode {
  readonly $ref?: string;
  readonly properties?: Readonly<Record<string, SchemaNode>>;
  readonly additionalProperties?: SchemaNode | false;
  readonly items?: SchemaNode;
  readonly oneOf?: readonly SchemaNode[];
  readonly const?: unknown;
  readonly description?: string;
  readonly type?: string;
  readonly pattern?: string;
  readonly minLength?: number;
  readonly minItems?: number;
  readonly minimum?: number;
  readonly exclusiveMinimum?: number;
  readonly maximum?: number;
  readonly examples?: readonly unknown[];
}

/** Converts a zod issue to mistakes whose messages refer to the file's own keys and values. */
export function explainIssue(issue: ZodIssue, data: unknown, schema: object): Mistake[] {
  const path = issue.path.map((part) => typeof part === "number" ? part : String(part));
  const value = valueAt(data, path);
  const node = nodeAt(schema as SchemaNode, data, path);
  const where = formatPath(path) || "the file";
  switch (issue.code) {
    case "unrecognized_keys": {
      const known = Object.keys(node?.properties ?? {});
      const explain = (key: string): string => {
        if (/^\/[/*]/.test(key)) return SLASH_COMMENT_MESSAGE;
        if (isDecimalComma(value, key)) return describeCutNumber(path, key);
        const isLimit = path.at(-1) === "limits" || (value as { do?: unknown }).do === "limit";
        if (isLimit && /^(up|down)load$/i.test(key)) {
          const rate = key.toLowerCase().replace("load", "");
          return `${where}: unknown key "${key}". Use "${rate}" for the rate, or "${rate}loads" ` +
            "for the number of concurrent transfers.";
        }
        return `${where}: unknown key "${key}"${suggestAlternatives(key, known)}`;
      };
      return (issue.keys ?? []).map((key) => ({
        path: [...path, key],
        key: true,
        message: explain(key),
      }));
    }
    case "invalid_union":
      if (issue.options !== undefined) return [explainInvalidChoice(path, value, issue.options)];
      break;
    case "invalid_value":
      return [explainInvalidChoice(path, value, issue.values ?? [])];
    case "custom":
      return [{ path, message: `${where}: ${issue.message}` }];
  }
  if (value === undefined) {
    return [{
      path: path.slice(0, -1),
      message: `${formatPath(path.slice(0, -1)) || "the file"}: "${path.at(-1)}" is missing`,
    }];
  }
  const expected = (node && describeExpectedValue(node)) ?? describeLimits(issue);
  const found = value === null ? "empty" : show(value);
  const advice = isQuotedLiteral(value, node) ? ". Remove the quotes." : "";
  return [{ path, message: `${where} is ${found}, expected ${expected}${advice}` }];
}

/** Returns whether `value` is a number or a boolean in quotes, and `node` expects that type. */
function isQuotedLiteral(value: unknown, { type }: SchemaNode = {}): boolean {
  if (typeof value !== "string") return false;
  if (type === "boolean") return /^(true|false)$/i.test(value);
  return (type === "number" || type === "integer") && /^-?\d+(\.\d+)?$/.test(value);
}

/** Describes the `rest` of a number that a comma has turned into a key of the mapping at `path`. */
export function describeCutNumber(path: DataPath, rest: string): string {
  return `${formatPath(path) || "the file"}: unexpected "${rest}" after a comma. Use a decimal ` +
    "point and no thousands separator, such as 1.5s or 1500.";
}

/** Detects the remainder of a number with a decimal comma, such as the `5s` in `{ at: 1,5s }`. */
function isDecimalComma(entry: unknown, key: string): boolean {
  return /^\d/.test(key) && (entry as Record<string, unknown>)[key] === null;
}

/** Creates the mistake for a value that is missing or is not one of `options`. */
function explainInvalidChoice(
  path: DataPath,
  value: unknown,
  options: readonly unknown[],
): Mistake {
  const known = options.map(String);
  const where = formatPath(path);
  if (value === undefined) {
    const message =
      `${formatPath(path.slice(0, -1))}: "${path.at(-1)}" is missing, expected one of ` +
      `${known.join(", ")}`;
    return { path: path.slice(0, -1), message };
  }
  const text = String(value);
  return { path, message: `${where} is ${show(value)}${suggestAlternatives(text, known)}` };
}

/** Returns a message suffix with the nearest known word, or with all of them if none is near. */
export function suggestAlternatives(word: string, known: readonly string[]): string {
  const near = nearest(word, known);
  return near !== undefined
    ? ` - did you mean "${near}"?`
    : `, expected one of ${known.join(", ")}`;
}

/**
 * Describes the values that a JSON Schema node accepts, for an error message. Simple types get a
 * generated text such as `true or false`. Other types, such as durations, use the node's
 * `description`, which states their format.
 */
function describeExpectedValue(node: SchemaNode): string | undefined {
  const { type, pattern, properties, examples, description } = node;
  const exampleText = examples === undefined
    ? ""
    : `, such as ${examples.map(formatFlowValue).join(" or ")}`;
  const filled = node.minLength || node.minItems === 1 ? "non-empty " : "";
  if (node.oneOf !== undefined) return "a mapping, such as { at: 1s, do: ... }";
  if (type === "boolean") return "true or false";
  if (type === "number" || type === "integer") return describeNumberRange(node);
  if (type === "string" && pattern === undefined) return `a ${filled}string${exampleText}`;
  if (type === "array") return `a ${filled}list${exampleText}`;
  if (type !== "object") return description;
  const keys = properties === undefined
    ? ""
    : ` with the keys ${Object.keys(properties).join(", ")}`;
  return `a mapping${exampleText || keys}`;
}

/** Formats a value in YAML flow style, such as `{ agreed: 2s }`. */
function formatFlowValue(value: unknown): string {
  return JSON.stringify(value).replace(/"([\w.-]+)"/g, "$1").replace(/[,:{]/g, "$& ").replaceAll(
    "}",
    " }",
  );
}

function describeNumberRange(
  { type, minimum, exclusiveMinimum, maximum = Infinity }: SchemaNode,
): string {
  const hasMaximum = maximum < Number.MAX_SAFE_INTEGER;
  let from = "";
  if (exclusiveMinimum !== undefined) from = ` greater than ${exclusiveMinimum}`;
  else if (minimum !== undefined) from = `${hasMaximum ? " from" : " of at least"} ${minimum}`;
  const to = hasMaximum ? `${minimum === undefined ? " up to" : " to"} ${maximum}` : "";
  return `${type === "integer" ? "an integer" : "a number"}${from}${to}`;
}

/** Describes the expected value from a zod issue alone: its minimum, maximum or type. */
function describeLimits({ expected, minimum, maximum, message }: ZodIssue): string {
  if (minimum !== undefined) return `at least ${String(minimum)}`;
  if (maximum !== undefined) return `at most ${String(maximum)}`;
  return expected ?? message;
}

function valueAt(data: unknown, path: DataPath): unknown {
  let value = data;
  for (const part of path) value = (value as Record<string | number, unknown> | undefined)?.[part];
  return value;
}

/** Among `oneOf` alternatives, picks the node that matches the value's `do` key. */
function nodeAt(schema: SchemaNode, data: unknown, path: DataPath): SchemaNode | undefined {
  const resolve = (node: SchemaNode | undefined): SchemaNode | undefined => {
    const [, name] = /^#\/\$defs\/(.*)$/.exec(node?.$ref ?? "") ?? [];
    const defs = (schema as { readonly $defs?: Readonly<Record<string, SchemaNode>> }).$defs ?? {};
    // If the schema node refers to a shared type (`$ref`), let that type's description replace the
    // field's own. Error messages quote the description, and only the type's description states the
    // valid format.
    return name === undefined ? node : { ...node, ...resolve(defs[name]) };
  };
  let node: SchemaNode | undefined = schema;
  let value = data;
  for (const part of path) {
    const inside = node?.properties?.[part] ?? (node?.additionalProperties || undefined);
    node = resolve(typeof part === "number" ? node?.items : inside);
    value = (value as Record<string | number, unknown> | undefined)?.[part];
    const verb = (value as { readonly do?: unknown } | undefined)?.do;
    if (node?.oneOf !== undefined && verb !== undefined) {
      node = node.oneOf.map(resolve).find((one) =>
        resolve(one?.properties?.["do"])?.const === verb
      );
    }
  }
  return node;
}
