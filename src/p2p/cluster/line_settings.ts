// Validates the cluster option `lines`, and works out the line of each peer.

import { InvalidOptionError, keyedRandom } from "../../actors/mod.ts";
import { checkNumber, unknownOption } from "../../actors/validate.ts";
import type { LineRate, LineSetting, Target } from "./api.ts";
import type { LineRates } from "./faults/lines.ts";
import { parsePeerRange } from "./peer_range.ts";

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
    throw new InvalidOptionError(`${field}.who`, target, expected);
  }
}

function checkRate(rate: LineRate, field: string): void {
  if (typeof rate !== "object" || rate === null) {
    return checkNumber(rate, field, { above: 0 }, EXPECTED_RATE);
  }
  checkNumber(rate.min, `${field}.min`, { above: 0 }, EXPECTED_RATE);
  checkNumber(rate.max, `${field}.max`, { from: rate.min });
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
