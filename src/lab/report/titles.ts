// Names metrics, statistics and units in words, for the titles of charts.

import { splitGroup, STAT_NAME } from "../core/statistics/metrics.ts";
import { ALL_PEERS } from "./palette.ts";

const METRIC_NOUNS: ReadonlyMap<string, string> = new Map([
  ["failover", "failover time"],
  ["failover.all", "failover time"],
  ["failover.detect", "time to detect a lost tracker"],
  ["failover.prevote", "duration of the pre-vote"],
  ["failover.vote", "duration of the vote"],
  ["failover.register", "time to register a new tracker"],
  ["failover.adopt", "time to adopt a new tracker"],
  ["failover.win", "time to elect a new tracker"],
  ["failover.epochs", "epochs per failover"],
  ["failover.messages", "messages per failover"],
  ["split", "share of split votes"],
  ["unavailable", "time without a leader"],
  ["several-leaders", "time with several leaders"],
  ["split-brain", "time in split brain"],
  ["spurious", "spurious elections"],
  ["epochs", "epochs"],
  ["messages", "messages"],
  ["downloads", "completed downloads"],
  ["downloads.failed", "failed downloads"],
  ["download.time", "download time"],
  ["search.time", "search time"],
  ["bytes", "bytes downloaded"],
  ["bytes.sent", "data sent"],
  ["lag", "event loop delay"],
  ["peer:busy", "busy share"],
  ["peer:wait", "mailbox wait"],
  ["searches:failed", "failed searches"],
]);

const SUFFIX_WORDS: Readonly<Record<string, string>> = {
  mean: "Mean",
  p50: "Median",
  min: "Minimum",
  max: "Maximum",
  sum: "Total",
  n: "Number of samples of",
};

/** A user's metric keeps its name. */
export function nameMetric(name: string): string {
  const { base, group } = splitGroup(name);
  if (group !== undefined) return `${nameMetric(base)} (${nameGroup(group)})`;
  return METRIC_NOUNS.get(name) ?? name.replace(/^messages\.(.+)/, "$1 messages");
}

/** Returns a label such as `peers 2..4` or `not riders`. */
export function nameGroup(group: string = ALL_PEERS): string {
  return group.replace(/^(not )?(?=\d)/, /^(not )?\d+$/.test(group) ? "$1peer-" : "$1peers ");
}

/** Returns a title such as `90th percentile of failover time` for `failover.p90`. */
export function nameStat(name: string): string {
  const [, metric = name, suffix = "max"] = STAT_NAME.exec(name) ?? [];
  const words = SUFFIX_WORDS[suffix] ?? `${toOrdinal(Number(suffix.slice(1)))} percentile of`;
  return `${words} ${nameMetric(metric)}`;
}

function toOrdinal(n: number): string {
  const isTeen = n > 10 && n < 20;
  return `${n}${(isTeen ? undefined : { 1: "st", 2: "nd", 3: "rd" }[n % 10]) ?? "th"}`;
}
