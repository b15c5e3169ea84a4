// Formats the verdicts of a matrix over several scenario files as one table.

import { printable } from "../../actors/util/text.ts";
import { shortKeys } from "../../lab/run_folder/layout.ts";
import type { Setting, SettingOutcome } from "../../lab/sweep/mod.ts";
import { formatTable } from "../text/columns.ts";
import { VERDICT_LABELS } from "./summary_lines.ts";

/**
 * Returns a table with a row for each setting and a column for each file, or undefined unless the
 * plan has a matrix and several files.
 */
export function formatVerdictTable(
  plan: readonly Setting[],
  outcomes: readonly SettingOutcome[],
): string | undefined {
  const ofMatrix = plan.filter(({ matrix }) => matrix !== undefined);
  const files = [...Map.groupBy(ofMatrix, ({ file }) => file)];
  if (files.length < 2) return undefined;
  const verdicts = new Map(outcomes.map(({ setting, verdict }) => [setting, verdict.verdict]));
  const bySettings = Map.groupBy(ofMatrix, ({ matrix }) => JSON.stringify(matrix!.settings));
  const rows = [...bySettings.values()].map((settings) => {
    const values = Object.values(settings[0]!.matrix!.settings).map((value) => printable(value));
    const cells = files.map(([file]) => {
      const verdict = verdicts.get(settings.find((setting) => setting.file === file)!);
      return verdict === undefined ? "not run" : VERDICT_LABELS[verdict];
    });
    return [...values, ...cells];
  });
  const names = files.map(([, [first]]) => first!.matrix!.scenario);
  const titles = new Set(names).size === names.length ? names : files.map(([file]) => file);
  const keys = shortKeys(Object.keys(ofMatrix[0]!.matrix!.settings));
  return formatTable([...keys, ...titles].map((title) => printable(title)), rows);
}
