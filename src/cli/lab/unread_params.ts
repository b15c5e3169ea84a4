// Finds the parameters of `--set` and `--matrix` that a scenario program never read.

import { hasReadParam } from "../../lab/programs/params.ts";
import { RunFolder } from "../../lab/run_folder/read.ts";
import type { SettingOutcome } from "../../lab/sweep/options.ts";

/** Returns a message for each parameter that no run of any setting of a program has read. */
export function findUnreadParams(outcomes: readonly SettingOutcome[]): string[] {
  return [...Map.groupBy(outcomes, ({ setting }) => setting.file)].flatMap(([file, settings]) =>
    listUnread(settings).map((name) =>
      `${file}: no run read c.params.${name}, so the result is inconclusive. Check the name.`
    )
  );
}

function listUnread(outcomes: readonly SettingOutcome[]): string[] {
  const [read, unread] = [new Set<string>(), new Set<string>()];
  for (const { setting, folder } of outcomes) {
    const names = Object.keys(setting.schedule.programParams ?? {});
    if (names.length === 0) continue;
    for (const result of new RunFolder(folder).streamResults()) {
      for (const name of names) {
        const hasRead = hasReadParam(result, name);
        if (hasRead !== undefined) (hasRead ? read : unread).add(name);
      }
    }
  }
  return [...unread].filter((name) => !read.has(name));
}
