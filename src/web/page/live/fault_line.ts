// Converts a fault to the scenario file format, which a running cluster also accepts.

import { toFile } from "../../../lab/scenario/to_file.ts";
import type { ManualFault } from "../source.ts";

/** The entry has no ID or time, so a running cluster injects it immediately. */
export function toScenarioEntry(fault: ManualFault): Readonly<Record<string, unknown>> {
  const [written] = toFile({
    v: 1,
    name: "",
    cluster: {},
    faults: [{ id: "", when: { at: 0 }, ...fault }],
    work: [],
    checks: [],
    until: 0,
    quiet: 0,
  }).faults!;
  const { id: _id, at: _at, ...line } = written!;
  return line;
}
