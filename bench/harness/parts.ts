import process from "node:process";
import type { Row } from "./section.ts";

/**
 * Runs the comma-separated parts that `--part` names, or all parts in order. Reports each duration,
 * and returns the rows.
 */
export async function runSelectedParts(
  report: (text: string) => void,
  parts: Record<string, () => Promise<Row[]>>,
): Promise<Row[]> {
  const names = Object.keys(parts);
  const wanted = process.env["BENCH_PART"]?.split(",") ?? names;
  const unknown = wanted.find((name) => !names.includes(name));
  if (unknown !== undefined) {
    throw new RangeError(`Unknown part "${unknown}". Choose from: ${names.join(", ")}`);
  }
  const rows: Row[] = [];
  for (const name of wanted) {
    const begun = performance.now();
    rows.push(...await parts[name]!());
    report(`${name} took ${((performance.now() - begun) / 1e3).toFixed(1)} s`);
  }
  return rows;
}
