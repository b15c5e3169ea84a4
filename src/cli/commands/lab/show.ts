// `troupe show`: prints the summary of a saved run, or the table that compares the runs of a
// `--matrix` sweep.

import { relative } from "node:path";
import { EXIT } from "../../exit_codes.ts";
import { matrixLines } from "../../lab/matrix.ts";
import { summaryLines } from "../../lab/summary_lines.ts";
import { jsonLine } from "../../text/json.ts";
import type { CliCommand } from "../command.ts";
import { addRunArgument, getRunArgument, requireMatrixMembers } from "./run_argument.ts";

export const show: CliCommand = {
  examples: [
    ["troupe show", "print the summary of the newest run"],
    ["troupe show latest~1 --json", "print the summary of the second-newest run as JSON"],
  ],
  completes: ["run"],
  needsNoCleanup: true,
  configure(command) {
    addRunArgument(command).option(
      "--matrix",
      "for a run created by troupe run --matrix, print the table that compares all the settings",
    );
  },
  async run({ matrix }, { io, args, json, out }) {
    const { findRun } = await import("../../../lab/run_folder/read.ts");
    const run = await findRun(io.cwd, getRunArgument(args));
    if (matrix === true) {
      const [{ compareMembers }, { buildMatrixTable }] = await Promise.all([
        import("../../../lab/run_folder/matrix.ts"),
        import("../../../lab/report/matrix.ts"),
      ]);
      const members = await requireMatrixMembers(run);
      const { schedule, ...table } = await compareMembers(members);
      const rows = table.rows.map(({ samples: _samples, results: _results, ...row }) => row);
      io.stdout.write(
        json
          ? jsonLine({ ...table, rows })
          : `${matrixLines(buildMatrixTable({ ...table, schedule: schedule! }), out).join("\n")}\n`,
      );
      const isUnfinished = members.some(({ verdict }) => verdict.unfinished);
      return isUnfinished || table.rows.length < table.planned ? EXIT.inconclusive : EXIT.ok;
    }
    const { loadOutcome } = await import("../../../lab/run_folder/outcome.ts");
    const [schedule, { verdict, summary }] = [await run.schedule(), await loadOutcome(run)];
    const folder = relative(io.cwd, run.path) || ".";
    const { called } = io;
    const lines = summaryLines({ schedule, verdict, summary, folder, called }, out);
    io.stdout.write(
      json ? jsonLine({ ...verdict, folder, summary }) : `${lines.join("\n")}\n`,
    );
    return verdict.unfinished ? EXIT.inconclusive : EXIT.ok;
  },
};
