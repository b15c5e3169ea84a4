// Words that readers use for the same concept. A query word also matches the rest of its group.

import { stem } from "./terms.mjs";

const GROUPS = [
  "leader tracker master primary coordinator",
  "epoch term",
  "peer node member",
  "machine computer host server laptop pc",
  "call ask request rpc invoke",
  "reply response answer result",
  "crash die fail throw",
  "crash kill",
  "error exception",
  "stop shutdown terminate quit exit",
  "restart reboot respawn",
  "cancel abort",
  "timeout deadline",
  "persist persistent durable store save",
  "folder directory dir",
  "sync synchronize follow mirror",
  "ignore exclude skip gitignore",
  "download fetch transfer",
  "delete remove",
  "restore recover undelete",
  "resume continue",
  "checksum hash integrity corrupt",
  "bandwidth throttle rate",
  "passphrase password secret",
  "secure security encrypt safe",
  "firewall nat router",
  "partition netsplit",
  "quorum majority",
  "thread worker",
  "parallel parallelism concurrent concurrency",
  "mailbox queue inbox",
  "backpressure overflow overload flood",
  "reproduce replay deterministic",
  "fault failure",
  "performance benchmark fast speed throughput overhead",
  "memory heap ram",
  "limit maximum max cap",
  "large big huge",
  "change configure set adjust increase customize",
  "start spawn create launch",
  "install installation setup",
  "monitor watch dashboard inspect observe visualize",
  "timer schedule periodic interval cron",
  "broadcast publish pubsub subscribe",
  "remote distributed",
  "postgresql postgres pg",
  "database db",
  "difference compare comparison differ versus vs",
  "hang freeze stuck unresponsive",
  "health readiness liveness probe",
  "macos mac osx",
  "docker container kubernetes pod",
  "license licence",
  "cli terminal console",
  "find lookup look locate",
  "message packet",
  "drop loss lose",
  "delay latency lag",
  "deliver delivery",
  "send talk communicate",
  "forever endless infinite loop",
  "advance forward virtual fake",
  "prevent restrict control",
  "define write declare implement",
  "script scenario",
  "code program programmatically api",
  "graceful cleanly",
  "number size count",
  "mock stub fake",
  "notify notification listen subscribe",
  "assert expect check",
  "stranger unauthorized attacker",
].map((group) => group.split(" ").map(stem));

/**
 * The manual's words, each with the words that readers from other fields use instead. These match
 * in one direction only: "component" finds "actor", but "actor" does not find "component".
 */
const EVERYDAY_WORDS = Object.entries({
  actor: "object component entity grain agent service",
  alarm: "reminder timer schedule expire wake",
  backpressure: "producer consumer",
  ban: "kick expel",
  cleanup: "destroy destructor dispose teardown",
  conflict: "clash collide",
  cpu: "compute computation calculation crunch",
  crash: "exception panic",
  deadlock: "hang circular",
  edit: "change modify",
  encrypt: "eavesdrop sniff intercept plaintext ssl",
  file: "document photo video",
  fencing: "stale",
  group: "topic channel",
  idle: "inactive unused evict passivate",
  intensive: "heavy expensive",
  key: "id user session entity",
  persist: "remember survive",
  race: "flaky intermittent sporadic",
  replace: "overwrite",
  replica: "pod instance container server",
  retry: "attempt",
  shape: "schema structure",
  state: "data",
  stop: "evict unload dispose",
  trace: "correlation",
  user: "customer tenant account player",
  worker: "offload",
}).map(([term, words]) => ({ term: stem(term), words: words.split(" ").map(stem) }));

/** Phrases whose meaning is not that of their words, each with the manual's word. */
const PHRASES = Object.entries({
  advance: /\b(fast.forward|skip ahead)\b/i,
  backoff: /\b(back(s|ing)? off|longer and longer)\b/i,
  deadlock: /\b(wait|block)\w* (on |for )?(each other|one another)\b/i,
  intermittent: /\b((happen|fail|occur)s? (only )?(sometimes|occasionally)|now and then)\b/i,
  "message ordering": /\b(fifo|first.in,? first.out)\b/i,
  "registry name": /\bservice discovery\b/i,
  retry: /\btry\w* again\b/i,
  periodic: /\b(every|once an?) (\w+ )?(second|minute|hour|day)s?\b/i,
  restart: /\b(start\w* (over|again)|(com(e|es|ing)|bring\w*( \w+){0,2}) back( up)?)\b/i,
  "main thread": /\bevent loop\b/i,
});

/**
 * Returns the query, followed by the manual's words for the everyday phrases in it.
 *
 * @param {string} query
 */
export function withManualWords(query) {
  const words = PHRASES.filter(([, phrase]) => phrase.test(query)).map(([word]) => word);
  return [query, ...words].join(" ");
}

/**
 * Returns the terms that mean about the same as `term`.
 *
 * @param {string} term
 * @returns {string[]}
 */
export function synonymsOf(term) {
  return [
    ...GROUPS.filter((group) => group.includes(term)).flat().filter((other) => other !== term),
    ...EVERYDAY_WORDS.filter(({ words }) => words.includes(term)).map(({ term }) => term),
  ];
}
