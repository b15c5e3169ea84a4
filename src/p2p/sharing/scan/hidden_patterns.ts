// Keeps hidden entries private unless a pattern names them. As in a shell, a wildcard does not
// stand for a leading dot, so `!*/` does not include `.ssh`.

/** Matches a part of a pattern that begins with a literal dot. */
const LEADING_DOT = /^\\?\./;

/**
 * Returns patterns that exclude each hidden entry and its contents, except for what a `!` pattern
 * in `patterns` names with a leading dot. `!.config/a.json` therefore includes nothing else of
 * `.config`, and `!.config/**` does not include `.config/.token`.
 */
export function listHiddenPatterns(patterns: readonly string[]): string[] {
  const contents = ["**/.*/**"];
  const entries = [".*"];
  for (const pattern of patterns) {
    if (!pattern.startsWith("!")) continue;
    const parts = splitPattern(pattern.slice(1));
    const firstHidden = parts.findIndex((part) => LEADING_DOT.test(part));
    if (firstHidden === -1) continue;
    for (let index = firstHidden; index < parts.length; index++) {
      const step = index === parts.length - 1
        ? pattern
        : `!/${parts.slice(0, index + 1).join("/")}/`;
      (LEADING_DOT.test(parts[index]!) ? entries : contents).push(step);
    }
    contents.push(`!/${parts.join("/")}${parts.at(-1) === "**" ? "" : "/**"}`);
  }
  return [...contents, ...entries];
}

/** Returns the parts of the path that `pattern` matches, beginning at the top folder. */
function splitPattern(pattern: string): string[] {
  const path = pattern.replace(/(?<!\\)\s+$/, "").replace(/\/$/, "");
  return path.includes("/") ? path.replace(/^\//, "").split("/") : ["**", path];
}
