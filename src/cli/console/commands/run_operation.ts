// The console's front end for the table of fault and membership commands.

import type { Operation } from "../../faults/operation.ts";
import * as operations from "../../faults/operations.ts";
import { unlessAborted } from "../../waiting.ts";
import type { ConsoleCommand } from "../session.ts";
import { waitForCatalogue } from "../wait_for.ts";

/** Matches the program's name in a suggested command that the user can type in the console. */
const PROGRAM_NAME = new RegExp(`\\btroupe (?=(${Object.keys(operations).join("|")})\\b)`, "g");

/** Creates the `run` function of a console command. */
export function runOperation(operation: Operation): ConsoleCommand["run"] {
  return (session, words, signal) => {
    const result: { last?: boolean } = {};
    const work = operation(words, {
      cluster: session.cluster,
      faultCommands: session.faultCommands,
      peer: session.peer,
      signal,
      resolvePeer: (word) => session.resolvePeer(word),
      report({ text, fields }) {
        if (signal.aborted) return;
        session.setResult(Object.assign(result, fields));
        session.print(text.replace(PROGRAM_NAME, ""));
        // The cluster shuts down when its last peer stops.
        if (result.last === true) session.quitting = true;
      },
      ...(!session.background && { waitForIndex: () => waitForCatalogue(session, signal) }),
    });
    return unlessAborted(work, signal);
  };
}
