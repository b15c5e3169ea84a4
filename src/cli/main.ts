#!/usr/bin/env node
// The entry point of `troupe`. Runs the command line and sets the exit code of the process.

import "./environment.ts";
import process from "node:process";
import { consoleEcho } from "../lab/core/console_echo.ts";
import { EXIT } from "./exit_codes.ts";
import { main } from "./run.ts";
import { processIo } from "./process_io.ts";

consoleEcho.isEnabled = false;
const exitCode = await main(process.argv.slice(2), processIo());
process.exitCode = exitCode;
// After a hangup, a normal exit dumps core because Node cannot restore the closed terminal, so
// re-raise the signal instead. Windows cannot send SIGHUP.
if (exitCode === EXIT.hungUp && process.platform !== "win32") process.kill(process.pid, "SIGHUP");
