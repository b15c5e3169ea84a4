// The table of CLI exit codes. The help, `troupe explain` and docs/reference/cli.md take their descriptions
// from this table.

import type { StopReason } from "./io.ts";

const ROWS = {
  ok: {
    code: 0,
    brief: "success",
    means: "Success. The command completed and every check passed.",
  },
  failed: {
    code: 1,
    brief: "check or command failed",
    means: "A check or a command failed.",
  },
  usage: {
    code: 2,
    brief: "invalid usage or input file",
    means: "The command line or an input file is invalid.",
  },
  inconclusive: {
    code: 3,
    brief: "inconclusive",
    means: "The result is inconclusive: nothing failed, but some checks or runs did not complete.",
  },
  internal: {
    code: 70,
    brief: "internal error",
    means: "An internal error occurred in troupe. Please report it with the printed stack trace.",
  },
  hungUp: {
    code: 129,
    means: "The terminal was closed (SIGHUP), and troupe shut down gracefully.",
  },
  interrupted: {
    code: 130,
    brief: "interrupted by Ctrl-C",
    means:
      "The command was interrupted by Ctrl-C. Press it once to shut down gracefully, or twice to exit immediately.",
  },
  terminated: { code: 143, means: "The process received SIGTERM." },
} as const;

interface ExitCode {
  readonly code: number;
  /** The short description in `troupe --help`. Codes without it are not listed there. */
  readonly brief?: string;
  readonly means: string;
}

/** All exit codes in ascending order. */
export const EXIT_CODES: readonly ExitCode[] = Object.values(ROWS);

type Codes = { readonly [Name in keyof typeof ROWS]: (typeof ROWS)[Name]["code"] };

/** The numeric exit codes by name, such as `EXIT.usage`. */
export const EXIT: Codes = Object.fromEntries(
  Object.entries(ROWS).map(([name, { code }]) => [name, code]),
) as Codes;

export const STOP_CODES: Readonly<Record<StopReason, number>> = {
  SIGINT: EXIT.interrupted,
  SIGTERM: EXIT.terminated,
  SIGHUP: EXIT.hungUp,
  // A closed pipe is not a failure: the reader, such as `head`, has all the output it wants.
  EPIPE: EXIT.ok,
};
