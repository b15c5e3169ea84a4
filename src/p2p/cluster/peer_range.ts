// Parses the targets that name peers by their numbers.

/**
 * Returns the first and last number of a target such as `3`, `peer-3`, `2..10` or
 * `peer-2..peer-10`. Returns undefined for any other word.
 */
export function parsePeerRange(word: string): readonly [first: number, last: number] | undefined {
  const [, first, last = first] = /^(?:peer-)?(\d+)(?:\s*\.\.\s*(?:peer-)?(\d+))?$/.exec(word) ??
    [];
  return first === undefined ? undefined : [Number(first), Number(last)];
}

/** Returns the range that a word such as `4-5` probably means, or undefined for any other word. */
export function suggestPeerRange(word: string): string | undefined {
  const [, first, last] = /^((?:peer-)?\d+)\s*[-–]\s*((?:peer-)?\d+)$/.exec(word) ?? [];
  return first === undefined ? undefined : `${first}..${last}`;
}
