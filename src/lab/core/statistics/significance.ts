// Turns the tests of all pairs in a column of a matrix into significance letters.

/**
 * Applies Holm's correction for multiple tests. Returns the significant tests, such that the
 * probability of any false positive is at most `alpha`.
 */
export function holm<T>(
  tests: readonly T[],
  alpha: number,
  isSignificant: (test: T, level: number) => boolean,
): T[] {
  const remaining = new Set(tests);
  for (let before = Infinity; remaining.size < before;) {
    before = remaining.size;
    for (const test of remaining) {
      if (isSignificant(test, alpha / remaining.size)) remaining.delete(test);
    }
  }
  return tests.filter((test) => !remaining.has(test));
}

/** Two rows, of which `low` has the lower value. */
export interface OrderedPair<Row> {
  readonly low: Row;
  readonly high: Row;
}

/**
 * Returns a function that says whether two rows may be equal. A row that is significantly below a
 * second row is also below every row that is significantly above the second.
 *
 * @param rows in ascending order
 */
export function createLikeness<Row>(
  rows: readonly Row[],
  differences: readonly OrderedPair<Row>[],
): (one: Row, other: Row) => boolean {
  const below = new Map(rows.map((row) => [row, new Set<Row>()]));
  for (const { low, high } of differences) below.get(high)!.add(low);
  for (const lows of below.values()) {
    for (const low of [...lows]) {
      for (const lower of below.get(low)!) lows.add(lower);
    }
  }
  return (one, other) => !below.get(one)!.has(other) && !below.get(other)!.has(one);
}

/**
 * Returns the compact letter display: two rows share a letter exactly if they are alike.
 *
 * @param rows in ascending order
 */
export function assignLetters<Row>(
  rows: readonly Row[],
  areAlike: (one: Row, other: Row) => boolean,
): Map<Row, string> {
  const groups: Set<Row>[] = [];
  for (const [i, row] of rows.entries()) {
    for (const other of rows.slice(i)) {
      if (!areAlike(row, other) || groups.some((one) => one.has(row) && one.has(other))) continue;
      const group = [row, other];
      for (const candidate of rows) {
        if (group.every((member) => areAlike(member, candidate))) group.push(candidate);
      }
      groups.push(new Set(group));
    }
  }
  const lettersOf = (row: Row): string =>
    groups.map((group, i) => group.has(row) ? letterOf(i) : "").join("");
  return new Map(rows.map((row) => [row, lettersOf(row)]));
}

/** Returns the significance letter with index `i`: `a` to `z`, then `a1`, `b1` and so on. */
function letterOf(i: number): string {
  return String.fromCharCode(97 + i % 26) + (i < 26 ? "" : Math.floor(i / 26));
}
