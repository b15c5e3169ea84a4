// The name of a machine that is started without `--name`.

import { randomInt } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import { PRIVATE_FOLDER } from "../../actors/disk.ts";
import { writePrivateLine } from "../../p2p/cluster/folders/private_folder.ts";
import { MACHINE_NAME_PATTERN, machineNameOf } from "../../distributed/net/network_args.ts";
import { UsageError } from "../errors.ts";

const MAX_NAME_LENGTH = 63;
/** Digits would make the name look like a peer ID, and vowels could form words. */
const SUFFIX_LETTERS = "bcdfghjkmnpqrstvwxz";
const SUFFIX_LENGTH = 4;

function nameFile(cwd: string): string {
  return join(cwd, PRIVATE_FOLDER, "machine-name");
}

/** Returns the default machine name that was saved in `cwd`, if there is a valid one. */
export function savedMachineName(cwd: string): string | undefined {
  const file = nameFile(cwd);
  const saved = existsSync(file) ? readFileSync(file, "utf8").trim() : "";
  return MACHINE_NAME_PATTERN.test(saved) ? saved : undefined;
}

/** Returns the name that was saved in `cwd`, or else a name derived from the host name. */
export function defaultMachineName(cwd: string, host: string = hostname()): string {
  return savedMachineName(cwd) ?? machineNameOf(host);
}

/** Returns `name` with a random suffix, such as `raspberrypi-kxmb`. */
export function withRandomSuffix(name: string): string {
  const letter = () => SUFFIX_LETTERS[randomInt(SUFFIX_LETTERS.length)];
  const suffix = `-${Array.from({ length: SUFFIX_LENGTH }, letter).join("")}`;
  return name.slice(0, MAX_NAME_LENGTH - suffix.length) + suffix;
}

/** Saves the default name, so that the machine keeps its name and folder if the host is renamed. */
export function saveMachineName(cwd: string, name: string): void {
  writePrivateLine(nameFile(cwd), name);
}

/** The `problem` of the error that reports that the machine is already running. */
export const ALREADY_RUNNING = "already_running";

export function alreadyRunningError(name: string, cause: unknown): UsageError {
  const error = new UsageError(`The machine ${name} is already running in this folder`, {
    cause,
    hint: "To start a second machine here, choose another --name.",
  });
  return Object.assign(error, { problem: ALREADY_RUNNING });
}
