import process from "node:process";
import { ElectionWorld } from "../../../test/support/random_elections/mod.ts";
import { uniform } from "../../../src/simulation/mod.ts";
import type { Row } from "../../harness/section.ts";

const PEERS = 10_000;
/** The limit for the election, in virtual time. */
const ELECTION_TIMEOUT_MS = 60_000;
/**
 * The number of events between checks for agreement. A check of all peers costs more than an event.
 */
const EVENTS_PER_CHECK = 5_000;

/** Measures how long it takes to simulate one election among 10,000 election state machines. */
export function measureLargeElection(): { readonly rows: Row[]; readonly note: string } {
  const began = performance.now();
  const world = new ElectionWorld({
    peers: PEERS,
    seed: 1,
    latency: uniform(0.1, 0.4),
    disk: uniform(0.1, 2),
  });
  world.startAll();
  let checks = 0;
  const agreed = world.runUntil(
    () => checks++ % EVENTS_PER_CHECK === 0 && world.agreed(world.voters) !== undefined,
    ELECTION_TIMEOUT_MS,
  );
  if (!agreed || world.violations.length > 0) {
    throw new Error(
      `${PEERS} peers elected no tracker, or violated ${world.violations.length} invariants`,
    );
  }
  const took = performance.now() - began;
  const mib = Math.round(process.memoryUsage().rss / 2 ** 20);
  return {
    rows: [
      { name: `${PEERS} election state machines elect once`, value: took, unit: "ms" },
      { name: "  events", value: world.events / took * 1_000, unit: "/s" },
    ],
    note:
      `${PEERS} cores: all follow after ${world.now.toFixed(1)} virtual ms, ${
        world.seen.get("win")
      } win, ` +
      `${world.events} events; resident memory then: ${mib} MiB`,
  };
}
