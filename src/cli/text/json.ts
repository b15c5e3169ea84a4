// Formats the output of `--json`.

import { errorText, hintOf } from "../errors.ts";
import { codeOf, isError } from "../../actors/util/is_error.ts";

/** The format version of all `--json` output, which docs/reference/control_socket.md documents. */
const JSON_VERSION = 1;

/**
 * Serialises `value` as one JSON line that starts with the format version. Errors are reduced to
 * their name, code and message.
 */
export function jsonLine(value: object): string {
  return `${JSON.stringify({ v: JSON_VERSION, ...value }, replaceErrors)}\n`;
}

/** Serialises `error` as one JSON line with its code, message, hint and problem. */
export function errorLine(error: unknown): string {
  const [code, hint] = [codeOf(error) ?? "internal", hintOf(error)];
  const { problem } = Object(error);
  return jsonLine({
    error: {
      code,
      message: errorText(error),
      ...(hint !== undefined && { hint }),
      ...(typeof problem === "string" && { problem }),
    },
  });
}

function replaceErrors(_key: string, value: unknown): unknown {
  if (!isError(value)) return value;
  return { name: value.name, code: codeOf(value), message: value.message };
}
