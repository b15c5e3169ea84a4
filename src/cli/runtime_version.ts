// The supported versions of Node and Deno. The test runner loads this file on unsupported versions
// of Deno too, so it has no imports.

/**
 * Returns a sentence that names the required version, or `undefined` if `runtime` is supported. For
 * Node, the range is `engines` in package.json.
 *
 * @param runtime a name and a version, such as `node 26.15.1` or `deno 2.9.6`
 */
export function findUpgradeHint(runtime: string): string | undefined {
  const [name, version = ""] = runtime.split(" ");
  const [major = 0, minor = 0] = version.split(".").map((part) => parseInt(part));
  const [isSupported, needed] = name === "deno"
    ? [major > 2 || (major === 2 && minor >= 9), "Deno 2.9"]
    : [major >= 26, "Node 26"];
  return isSupported ? undefined : `troupe needs ${needed} or later.`;
}
