// Matches text against the words of a search field.

/** Returns the words of a search in lower case. */
export function splitSearch(search: string): string[] {
  return search.toLowerCase().split(/\s+/).filter((word) => word !== "");
}

/** Returns whether `text` contains all `words`, ignoring case. */
export function matchesSearch(text: string, words: readonly string[]): boolean {
  const lower = text.toLowerCase();
  return words.every((word) => lower.includes(word));
}

/**
 * Returns a function that tells whether `search` is an actor's whole ID, name or key, ignoring case
 * and surrounding spaces.
 */
export function createExactMatcher(search: string): (name: string, id?: string) => boolean {
  const wanted = search.trim().toLowerCase();
  return (name, id) =>
    wanted !== "" &&
    (id?.toLowerCase() === wanted || `/${name}`.toLowerCase().endsWith(`/${wanted}`));
}
