// Calibrates the faults whose effects show in the election, and the partitions with random shapes.
// The probe asks each peer for its own state, and records the election messages that it receives.

import assert from "node:assert/strict";
import { openCluster } from "../../../src/lab/cluster/cluster_subject.ts";
import { peer, type PeerStatus } from "../../../src/p2p/peer/mod.ts";
import { Dice, type Fault } from "./draw.ts";
import { CLUSTER, toSchedule } from "./observe.ts";
import { MEMBERS } from "./probe.ts";

const AT_MS = 200;
const OBSERVED_MS = 1_200;

interface Observation {
  /** The state of each peer before the faults and at the end, by ID. */
  readonly before: Readonly<Record<string, PeerStatus>>;
  readonly after: Readonly<Record<string, PeerStatus>>;
  readonly received: readonly { from: string; to: string; kind: string; t: number }[];
  readonly isRegistryUp: boolean;
}

/** Two followers, which the seed chooses, and the tracker. */
type Cast = Readonly<Record<"who" | "other" | "tracker", string>>;

interface Trial {
  /** Each fault fires at `AT_MS` unless it has its own trigger. */
  readonly faults: readonly Fault[];
  check(observation: Observation): void;
}

const losesRecord = (fault: Fault) => ({ who }: Cast): Trial => ({
  faults: [{ ...fault, who }],
  check({ after }) {
    assert.deepEqual(MEMBERS.filter((id) => after[id].lost), [who]);
    assert.equal(after[who].role, "learner");
  },
});

/** `neighbors` lists how many other peers each peer reaches, in ascending order. */
const partition = (shape: string, neighbors: number[]) => ({ who }: Cast): Trial => ({
  // Without a tracker, each peer requests pre-votes from every peer that it reaches.
  faults: [{ do: "partition", shape, who }, ...exposeTimers(AT_MS)],
  check({ received }) {
    const requests = received.filter(({ kind }) => kind === "PREVOTE");
    const count = (id: string): number =>
      new Set(requests.filter(({ from }) => from === id).map(({ to }) => to)).size;
    assert.deepEqual(MEMBERS.map(count).sort(), neighbors);
    if (shape === "bridge") assert.equal(count(who), 4);
    if (shape === "halves") assert.equal(count(who), 1);
  },
});

/** Makes each election timer expire, before the request of another peer can reset it. */
function exposeTimers(at: number): Fault[] {
  return [
    { at, do: "link", who: "all", only: ["heartbeat", "prevote_reply", "resign"], block: true },
    { at, do: "link", who: "all", only: ["prevote"], delay: 500 },
  ];
}

const timers = (how: string, isGap: (ms: number) => boolean) => ({ tracker }: Cast): Trial => ({
  faults: [{ do: "timers", how }, ...exposeTimers(AT_MS + 200)],
  check({ received }) {
    const times = MEMBERS.filter((id) => id !== tracker)
      .map((id) => received.find(({ kind, from }) => kind === "PREVOTE" && from === id)!.t)
      .sort((a, b) => a - b);
    assert.ok(
      times.slice(1).every((t, i) => isGap(t - times[i])),
      `the timers expired at ${times}`,
    );
  },
});

const registry = (fault: Fault, isUp: boolean) => (): Trial => ({
  faults: [{ do: "registry", ...fault }],
  check: ({ isRegistryUp }) => assert.equal(isRegistryUp, isUp),
});

export const TRIALS: Readonly<Record<string, (cast: Cast) => Trial>> = {
  wipe: losesRecord({ do: "wipe" }),
  "a torn write": losesRecord({ do: "disk", fault: "torn" }),
  resign: ({ who, tracker }) => ({
    faults: [{ do: "resign", who: "tracker" }],
    check({ before, after, received }) {
      const notified = received.filter(({ kind }) => kind === "RESIGN").map(({ to }) => to);
      assert.deepEqual(new Set([tracker, ...notified]), new Set(MEMBERS));
      assert.ok(after[who].epoch > before[who].epoch);
    },
  }),
  campaign: ({ who }) => ({
    faults: [{ do: "campaign", who }],
    check({ before, after, received }) {
      assert.ok(
        received.some(({ kind, from, t }) =>
          kind.endsWith("VOTE") && from === who && t < AT_MS + 50
        ),
      );
      assert.ok(after[who].epoch > before[who].epoch);
    },
  }),
  "campaign with win": ({ who }) => ({
    faults: [{ do: "campaign", who, win: true }],
    check: ({ after }) => assert.equal(after[who].role, "tracker"),
  }),
  "remove-voter and add-voter": ({ who, other, tracker }) => ({
    faults: [
      { do: "remove-voter", who },
      { at: AT_MS + 300, do: "remove-voter", who: other },
      { at: AT_MS + 600, do: "add-voter", who },
    ],
    check: ({ after }) =>
      assert.deepEqual(after[tracker].voters.toSorted(), MEMBERS.filter((id) => id !== other)),
  }),
  "aligned timers": timers("align", (ms) => ms < 1),
  "spread timers": timers("spread", (ms) => ms > 25),
  "a held registry": registry({ hold: true }, false),
  "a timed registry fault": registry({ for: OBSERVED_MS - 100 }, true),
  "overlapping registry faults": registry({ at: "every 400ms", until: 900, for: 800 }, false),
  halves: partition("halves", [1, 1, 2, 2, 2]),
  bridge: partition("bridge", [2, 2, 2, 2, 4]),
  ring: partition("ring", [2, 2, 2, 2, 2]),
  chain: partition("chain", [1, 1, 2, 2, 2]),
};

export async function calibrateElection(name: string, seed: number): Promise<void> {
  const received: Observation["received"][number][] = [];
  const statuses = new Map<string, () => PeerStatus>();
  let listNames: () => Promise<unknown>;
  let now = (): number => 0;
  const probedPeer: typeof peer = {
    ...peer,
    source: undefined,
    async init(ctx, args) {
      const own = await peer.init(ctx, args);
      listNames = () => ctx.registry.list();
      statuses.set(args.id, own.status);
      return {
        ...own,
        elect(from, message) {
          if (now() > AT_MS) received.push({ from, to: args.id, kind: message.kind, t: now() });
          own.elect(from, message);
        },
      };
    },
  };
  const readStates = () => Object.fromEntries([...statuses].map(([id, status]) => [id, status()]));
  const { cluster: plan } = await toSchedule({ cluster: CLUSTER });
  await using run = await openCluster({
    seed: String(seed),
    mode: "sim",
    plan,
    mutant: probedPeer,
  });
  now = () => run.now();

  const before = readStates();
  const dice = new Dice(seed);
  const tracker = MEMBERS.find((id) => before[id].role === "tracker")!;
  const who = dice.pick(...MEMBERS.filter((id) => id !== tracker));
  const other = dice.pick(...MEMBERS.filter((id) => id !== tracker && id !== who));
  const { faults, check } = TRIALS[name]({ who, other, tracker });
  const end = AT_MS + OBSERVED_MS;
  const schedule = await toSchedule({
    faults: faults.map((fault) => ({ at: AT_MS, ...fault })),
    until: end + 100,
  });

  let isRegistryUp = false;
  const observing = run.until(end).then(async () => {
    listNames().then(() => isRegistryUp = true, () => {});
    await run.until(end + 50);
    return { before, after: readStates(), received: [...received], isRegistryUp };
  });
  await run.play(schedule);
  check(await observing);
}
