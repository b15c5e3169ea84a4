// Validates the cluster option `lines`, and works out the line of each peer.

import { InvalidOptionError, keyedRandom } from "../../actors/mod.ts";
import { checkNumber, unknownOption } from "../../actors/validate.ts";
import type { LineRate, LineSetting, Target } from "./api.ts";
import type { LineRates } from "./faults/lines.ts";
import { parsePeerRange, suggestPeerRange } from "./peer_range.ts";

const KEYS: readonly string[] = ["who", "up", "down"] satisfies (keyof LineSetting)[];
const EXPECTED_RATE = "a positive number of bytes per second";

/** @throws InvalidOptionError unless `lines` is a valid setting for `peers` */
export function checkLines(lines: readonly LineSetting[], peers: readonly string[]): void {
  if (!Array.isArray(lines)) {
    throw new InvalidOptionError("lines", lines, "an array, such as [{ up: 1_000_000 }]");
  }
  lines.forEach((line, i) => checkLine(line, `lines[${i}]`, peers));
}

function checkLine(line: LineSetting, field: string, peers: readonly string[]): void {
  if (typeof line !== "object" || line === null) {
    throw new InvalidOptionError(field, line, "an object, such as { up: 1_000_000 }");
  }
  const unknown = Object.keys(line).find((key) => !KEYS.includes(key));
  if (unknown !== undefined) throw unknownOption(unknown, KEYS, field);
  if (line.up === undefined && line.down === undefined) {
    throw new InvalidOptionError(field, line, "a rate for up, down or both");
  }
  if (line.up !== undefined) checkRate(line.up, `${field}.up`);
  if (line.down !== undefined) checkRate(line.down, `${field}.down`);
  for (const target of targetsOf(line)) {
    if (findPeers(target, peers).length > 0) continue;
    const expected = `all, or a peer or a range of peers within 1..${peers.length}`;
    const range = suggestPeerRange(String(target));
    const advice = range === undefined ? {} : { hint: `Did you mean "${range}"?` };
    throw new InvalidOptionError(`${field}.who`, target, expected, advice);
  }
}

function checkRate(rate: LineRate, field: string): void {
  if (typeof rate !== "object" || rate === null) {
    return checkNumber(rate, field, { above: 0 }, EXPECTED_RATE);
  }
  checkNumber(rate.min, `${field}.min`, { above: 0 }, EXPECTED_RATE);
  checkNumber(rate.max, `${field}.max`, { from: rate.min });
}

/** A key of an entry in `lines` that affects no peer. */
export interface IneffectiveLine {
  readonly index: number;
  readonly key: keyof LineSetting;
  /** The text of the warning, which begins with the key's path, such as `lines[0].up`. */
  readonly message: string;
}

/** Finds the entries of valid `lines` that name no peer, and the rates that later entries replace. */
export function findIneffectiveLines(
  lines: readonly LineSetting[],
  peers: readonly string[],
): IneffectiveLine[] {
  const found: IneffectiveLine[] = [];
  const setLater = { up: new Set<string>(), down: new Set<string>() };
  for (const [index, line] of [...lines.entries()].reverse()) {
    const report = (key: keyof LineSetting, why: string): void => {
      found.push({ index, key, message: `lines[${index}].${key} ${why}` });
    };
    const targets = peersOfLine(line, peers);
    if (targets.length === 0) {
      report("who", 'is empty, so the entry has no effect. Omit "who" to select all peers.');
      continue;
    }
    for (const direction of ["down", "up"] as const) {
      if (line[direction] === undefined) continue;
      if (targets.every((peer) => setLater[direction].has(peer))) {
        report(
          direction,
          "has no effect, because the last matching entry wins. Put the general entry first.",
        );
      }
      for (const peer of targets) setLater[direction].add(peer);
    }
  }
  return found.reverse();
}

/** Returns the IDs of the peers to which `line` applies. */
export function peersOfLine(line: LineSetting, peers: readonly string[]): readonly string[] {
  return targetsOf(line).flatMap((target) => findPeers(target, peers));
}

function targetsOf({ who = "all" }: LineSetting): readonly Target[] {
  return [who].flat();
}

/** Returns no peers if any peer that `target` names does not exist. */
function findPeers(target: Target, peers: readonly string[]): readonly string[] {
  const word = String(target).trim();
  if (word === "all") return peers;
  if (peers.includes(word)) return [word];
  const [first, last] = parsePeerRange(word) ?? [0, 0];
  return first >= 1 && last <= peers.length ? peers.slice(first - 1, last) : [];
}

/**
 * Returns the rates of each peer that has a line. A peer's place in a range of rates depends only
 * on the seed, so the runs of a comparison have the same fast and slow peers.
 */
export function resolveLines(
  lines: readonly LineSetting[],
  peers: readonly string[],
  seed: string,
): ReadonlyMap<string, LineRates> {
  const rates = new Map<string, LineRates>();
  for (const line of lines) {
    for (const peer of peersOfLine(line, peers)) {
      const choose = (direction: keyof LineRates): number => {
        const rate = line[direction] ?? rates.get(peer)?.[direction] ?? Infinity;
        if (typeof rate === "number") return rate;
        const fraction = keyedRandom(seed).stream(`${direction}link of ${peer}`).next();
        return Math.ceil(rate.min + fraction * (rate.max - rate.min));
      };
      rates.set(peer, { up: choose("up"), down: choose("down") });
    }
  }
  return rates;
}
