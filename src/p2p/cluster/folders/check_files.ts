// Finds the mistakes in the `files` option of a cluster, for both runtimes.

import { InvalidOptionError } from "../../../actors/mod.ts";

/** Returns an error for each invalid name and content in `files[peer]`. */
export function findInvalidFiles(peer: string, files: unknown): InvalidOptionError[] {
  const field = `files["${peer}"]`;
  if (!isRecord(files)) return [new InvalidOptionError(field, files, "an object")];
  return Object.entries(files).flatMap(([name, content]) => {
    if (name.split(/[/\\]/).some((part) => ["", ".", ".."].includes(part))) {
      return new InvalidOptionError(`a name in ${field}`, name, 'a path such as "a/b.txt"');
    }
    if (isContent(content)) return [];
    const expected = "a string, a Uint8Array, or an object with length and read()";
    const hint = adviseOnContent(content);
    return new InvalidOptionError(`${field}["${name}"]`, content, expected, { hint });
  });
}

export function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function isContent(content: unknown): boolean {
  if (typeof content === "string" || content instanceof Uint8Array) return true;
  return isRecord(content) && typeof content["read"] === "function" &&
    typeof content["length"] === "number";
}

function adviseOnContent(content: unknown): string | undefined {
  if (content instanceof ArrayBuffer) return "Pass new Uint8Array(buffer)";
  if (!isRecord(content) || Object.getPrototypeOf(content) !== Object.prototype) return undefined;
  return 'To put a file into a folder, name it with a path such as "a/b.txt"';
}
