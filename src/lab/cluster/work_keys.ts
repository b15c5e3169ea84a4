// Converts the keys of a workload action between scenario files and schedules.

import {
  readDuration,
  readRates,
  readSizes,
  readSpan,
  writeDuration,
  writeRates,
  writeSizes,
  writeSpan,
} from "../core/schedule/quantities.ts";
import { omitUndefined, type Span, type Values } from "../core/schedule/schedule.ts";

/** The value that removes a limit. Schedules keep the word, because JSON has no `Infinity`. */
export const UNLIMITED = "unlimited";

/** The distributions of the intervals between arrivals. */
export const DISTRIBUTIONS = ["uniform", "exponential"] as const;

/** When each target peer starts an action. Times are milliseconds. Exactly one time is set. */
export interface Arrivals {
  /** The period in which each peer arrives at an independent, uniformly random time. */
  readonly within?: number;
  /** The time between two consecutive arrivals, or its mean if the distribution is exponential. */
  readonly interval?: Span;
  readonly distribution?: typeof DISTRIBUTIONS[number];
}

/** The parameters of a workload action, as a schedule stores them in `with`. */
export interface WorkDetails {
  /** The name of a file, or the query of a search. */
  readonly file?: string;
  readonly files?: number;
  /** In bytes. */
  readonly size?: Span;
  /** The number of target peers that perform the action, chosen at random. Default: all. */
  readonly count?: number;
  readonly arrivals?: Arrivals;
  /** The time in milliseconds for which a peer stays after its download. Default: forever. */
  readonly leave?: Span;
  /** In bytes per second. */
  readonly up?: Span | typeof UNLIMITED;
  /** In bytes per second. */
  readonly down?: Span | typeof UNLIMITED;
  readonly uploads?: number | typeof UNLIMITED;
  readonly downloads?: number;
}

/** Returns the target of an action without `who`. A count or arrivals imply several peers. */
export function defaultTargetOf({ count, arrivals }: WorkDetails): "one" | "all" {
  return count === undefined && arrivals === undefined ? "one" : "all";
}

/** Returns the parameters of a validated entry of `work`. */
export function readWorkDetails(entry: Values): WorkDetails {
  const { file, query, files, size, count, arrivals, leave, up, down, uploads, downloads } = entry;
  return omitUndefined({
    file: file ?? query,
    files,
    size: convert(size, readSizes),
    count,
    arrivals: convert(arrivals, ({ within, interval, distribution }: Values) =>
      omitUndefined({
        within: convert(within, readDuration),
        interval: convert(interval, readSpan),
        distribution,
      })),
    leave: leave === false ? undefined : convert(leave === true ? 0 : leave, readSpan),
    up: convert(up, readRates),
    down: convert(down, readRates),
    uploads,
    downloads,
  });
}

/** The inverse of `readWorkDetails`, except that it leaves the query of a search in `file`. */
export function writeWorkDetails(details: WorkDetails): Values {
  const { size, arrivals, leave, up, down } = details;
  return omitUndefined({
    ...details,
    size: convert(size, writeSizes),
    arrivals: convert(arrivals, ({ within, interval, distribution }: Arrivals) =>
      omitUndefined({
        within: convert(within, writeDuration),
        interval: convert(interval, writeSpan),
        distribution,
      })),
    leave: convert(leave, writeSpan),
    up: convert(up, writeRates),
    down: convert(down, writeRates),
  });
}

/** Applies `converter` to a value that is neither missing nor unlimited. */
function convert(value: unknown, converter: (value: never) => unknown): unknown {
  return value === undefined || value === UNLIMITED ? value : converter(value as never);
}
