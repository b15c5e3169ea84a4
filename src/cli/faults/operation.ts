// The interface between a fault or membership command and its front end, which is the console or
// the command line.

import type { CliCluster } from "../control/cli_cluster.ts";
import type { CommandReport } from "./actions.ts";
import type { FaultCommands } from "./fault_commands.ts";

/** What a front end supplies to a command. */
export interface OperationContext {
  readonly cluster: CliCluster;
  readonly faultCommands: FaultCommands;
  /** The peer on which a command acts if its words name none. */
  readonly peer: string;
  readonly signal: AbortSignal;
  /** Converts a word such as `3` or `tracker` to a peer ID, or throws. */
  resolvePeer(word: string): string;
  /** Shows a result. A command that waits for the consequences of its action reports twice. */
  report(report: CommandReport): void;
  /** Called after a restart or an election, so that a script can wait for the index of files. */
  waitForIndex?(): Promise<void>;
}

/** Runs a command. `words` are its arguments in the console's syntax, such as `2 hang for 5s`. */
export type Operation = (words: readonly string[], context: OperationContext) => Promise<void>;
