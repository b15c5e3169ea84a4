// Reads a scenario file and detects its text encoding.

import { Buffer } from "node:buffer";
import { createReadStream } from "node:fs";
import { dirname, relative, resolve } from "node:path";
import { formatBytes } from "../../actors/util/units.ts";
import type { ReadOptions, ReadScenario } from "./parse_scenario.ts";
import { ScenarioError } from "./problem.ts";
import { detectEncoding } from "../../actors/util/detect_encoding.ts";

/** The maximum size of a scenario file. Parsing needs many times as much memory. */
const MAX_FILE_BYTES = 8 * 2 ** 20;

/**
 * Reads and validates a YAML or JSON scenario file.
 *
 * @throws ScenarioError if the scenario is invalid. The error lists every problem with its line.
 */
export async function readScenario(path: string, options: ReadOptions = {}): Promise<ReadScenario> {
  const { name = relative(".", resolve(path)), folder = dirname(resolve(path)) } = options;
  // Imported lazily, because the console imports this module only for encoding detection and should
  // start without loading the lab.
  const { parseScenario } = await import("./parse_scenario.ts");
  return await parseScenario(decodeScenarioText(await readLimited(path, name), name), {
    ...options,
    name,
    folder,
  });
}

/** Stops reading at the size limit, which also works for a pipe, whose size is unknown. */
export async function readLimited(path: string, name: string): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  let size = 0;
  for await (const chunk of createReadStream(path)) {
    chunks.push(chunk);
    size += chunk.length;
    if (size <= MAX_FILE_BYTES) continue;
    const message = `the file is larger than ${formatBytes(MAX_FILE_BYTES)}, the limit for a ` +
      'scenario. To repeat a fault or an action, use "at: every ...".';
    throw new ScenarioError([{ file: name, line: 0, column: 1, message, text: "", length: 1 }]);
  }
  return Buffer.concat(chunks);
}

/**
 * Decodes a file as UTF-8, or as UTF-16 if its first bytes indicate that. PowerShell's `>` and some
 * Windows editors write UTF-16.
 *
 * @throws ScenarioError that points to the first invalid character
 */
export function decodeScenarioText(bytes: Uint8Array, name: string): string {
  const encoding = detectEncoding(bytes);
  try {
    // YAML allows a lone carriage return as a line break, but the parser does not, so convert it.
    return new TextDecoder(encoding, { fatal: true }).decode(bytes).replace(/\r(?!\n)/g, "\n");
  } catch {
    const lines = new TextDecoder(encoding).decode(bytes).split("\n");
    const line = lines.findIndex((text) => text.includes("\ufffd"));
    const text = lines[line] ?? "";
    const column = text.indexOf("\ufffd") + 1;
    const message = `the file is not valid ${encoding.toUpperCase()}. Save it as UTF-8.`;
    throw new ScenarioError([{ file: name, line: line + 1, column, message, text, length: 1 }]);
  }
}
