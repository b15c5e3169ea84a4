// Parses the integers that users type on the command line and in the web UI.

/** The largest seed that `--seed` and the web UI accept. */
export const MAX_SEED: number = 2 ** 31;

/**
 * Parses decimal digits, such as `007`.
 *
 * @throws RangeError if `text` is not an integer from `min` to `max`
 */
export function parseInteger(text: string, min: number, max: number): number {
  const value = Number(text);
  if (/^\d+$/.test(text.trim()) && value >= min && value <= max) return value;
  throw new RangeError(`Expected an integer from ${min} to ${max}.`);
}
