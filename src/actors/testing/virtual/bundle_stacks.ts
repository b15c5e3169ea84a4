// Makes stack traces show the source positions of bundled code.

import module from "node:module";
import { pathToFileURL } from "node:url";

/** The lines before the bundled code in the generated function. */
const WRAPPER_LINES = 3;
const BUNDLE_POSITION = /troupe-bundle-(\d+)(?:, <anonymous>)?:(\d+):(\d+)/g;

/** The source map of each bundle, indexed by the number in the bundle's `sourceURL`. */
const maps: module.SourceMap[] = [];
let installedFormatter: unknown;

/**
 * Returns the `sourceURL` for a bundle with the source map `payload`.
 *
 * @param payload a source map whose `sources` are absolute paths
 */
export function registerSourceMap(payload: module.SourceMapPayload): string {
  const sources = payload.sources.map((path) => pathToFileURL(path!).href);
  return `troupe-bundle-${maps.push(new module.SourceMap({ ...payload, sources })) - 1}`;
}

/** Wraps the current formatter of stack traces, which a test runner may replace at any time. */
export function mapBundleStacks(): void {
  const format = Error.prepareStackTrace ?? formatStack;
  if (format === installedFormatter) return;
  installedFormatter = Error.prepareStackTrace = (error, frames) => {
    const stack: unknown = format(error, frames);
    return typeof stack === "string" ? stack.replace(BUNDLE_POSITION, toSourcePosition) : stack;
  };
}

/** The format of V8. Deno does not expose its formatter. */
function formatStack(error: Error, frames: readonly object[]): string {
  return [Error.prototype.toString.call(error), ...frames].join("\n    at ");
}

function toSourcePosition(position: string, bundle: string, line: string, column: string): string {
  const found = maps[Number(bundle)]?.findEntry(
    Number(line) - WRAPPER_LINES - 1,
    Number(column) - 1,
  );
  if (found === undefined || !("originalSource" in found)) return position;
  return `${found.originalSource}:${found.originalLine + 1}:${found.originalColumn + 1}`;
}
