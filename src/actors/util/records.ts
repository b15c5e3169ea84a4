// Examines objects whose shape is unknown.

export function isRecord(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** Returns whether every field of `where` has the same value in `data`. */
export function matchesFields(
  data: Readonly<Record<string, unknown>>,
  where: Readonly<Record<string, unknown>>,
): boolean {
  return Object.entries(where).every(([key, value]) => data[key] === value);
}
