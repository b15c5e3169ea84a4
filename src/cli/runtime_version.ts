// The supported versions of Node and Deno. The test runner loads this file on unsupported versions
// of Deno too, so it has no imports.

/**
 * Returns a sentence that names the required version, or `undefined` if `runtime` is supported. For
 * Node, the range is `engines` in package.json.
 *
 * @param runtime a name and a version, such as `node 20.20.2` or `deno 2.9.6`
 */
export function findUpgradeHint(runtime: string): string | undefined {
  const [name, version = ""] = runtime.split(" ");
  const [major = 0, minor = 0] = version.split(".").map((part) => parseInt(part));
  const isAtLeast = (leastMajor: number, leastMinor: number): boolean =>
    major > leastMajor || (major === leastMajor && minor >= leastMinor);
  const [isSupported, needed] = name === "deno"
    ? [isAtLeast(2, 9), "Deno 2.9"]
    : [major === 20 ? minor >= 19 : isAtLeast(22, 12), "Node 20.19, 22.12"];
  return isSupported ? undefined : `troupe needs ${needed} or later.`;
}
