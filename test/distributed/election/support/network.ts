// The laboratory's world of bare elections as tests of the election use it: by the ids of peers,
// with messages that overtake each other, and without a registry, so that a tracker hears of its
// successor from peers alone.

import {
  type ElectionOptions,
  type Event,
  isServing,
  type Message,
  type StepFunction,
  stepOf,
} from "../../../../src/distributed/election/mod.ts";
import type { Voter } from "../../../support/random_elections/voter.ts";
import { ElectionWorld } from "../../../support/random_elections/world.ts";
import type { ObservedEvent } from "../../../../src/lab/election/invariants/mod.ts";
import { uniform } from "../../../../src/simulation/network/latency.ts";
import { Broken, type Judge, makeJudge, type Observer } from "./judge.ts";
import { seeded } from "./random.ts";

/** Ms from and to. */
type Range = readonly [number, number];

/** How a {@linkcode Network} is made. */
export interface NetworkOptions {
  readonly peers: number;
  /** How many of them vote at first; all unless told. */
  readonly voters?: number;
  readonly seed: number;
  readonly election?: Partial<ElectionOptions>;
  /** Instead of the election's own. */
  readonly step?: StepFunction | undefined;
  readonly latency?: Range;
  readonly disk?: Range;
  /** Clock rate of each peer; 1 unless told. */
  readonly rate?: (peer: number) => number;
  readonly uri?: (id: string) => string;
  /**
   * Whether a run throws {@linkcode Broken} at what the laboratory's invariants or the
   * {@linkcode Judge} find.
   */
  readonly watched?: boolean;
}

/** What is wrong with all links. */
interface Trouble {
  readonly latency?: Range;
  readonly loss?: number;
  /** The part of the messages that arrive two to ten times. */
  readonly dup?: number;
  /** Ms that votes, and questions for them, take longer at most. */
  readonly slowVotes?: number;
}

/** Peers, links, disks and clocks under virtual time: all that happens follows from the seed. */
export class Network {
  readonly ids: readonly string[];
  readonly wins: { readonly at: number; readonly peer: string; readonly epoch: number }[] = [];
  readonly judge: Judge = makeJudge(this);
  readonly #world: ElectionWorld;
  readonly #latency: Range;
  #trouble: Trouble = {};

  constructor(options: NetworkOptions, own: readonly Observer[] = []) {
    const { peers, seed, election, latency = [0.1, 0.4], disk = [0.1, 0.5], watched = false } =
      options;
    const ids = this.ids = Array.from(
      { length: peers },
      (_, i) => `p${String(i + 1).padStart(3, "0")}`,
    );
    const uris = ids.map((id) => options.uri?.(id) ?? `peer://${id}`);
    const observers = watched ? [this.judge, ...own] : own;
    const rules = options.step ?? stepOf(election?.protocol ?? "troupe");
    const step: StepFunction = (state, event, now, rnd) => {
      const next = rules(state, event, now, rnd);
      for (const observer of observers) observer.stepped?.(next.state, event, next.effects);
      return next;
    };
    const rnd = seeded(seed);
    const trouble = (): Trouble => this.#trouble;
    const { wins } = this;
    class World extends ElectionWorld {
      override send(from: Voter, to: string, message: Message): void {
        for (const observer of observers) observer.send?.(from, to, message);
        const { dup = 0, slowVotes = 0 } = trouble();
        const send = (): void => super.send(from, to, message);
        for (let copies = rnd() < dup ? 2 + Math.floor(rnd() * 9) : 1; copies > 0; copies--) {
          if (slowVotes > 0 && message.kind.startsWith("VOTE")) {
            this.at(this.now + rnd() * slowVotes, send);
          } else send();
        }
      }
      override observe(voter: Voter, event: ObservedEvent): void {
        if (event.kind === "win") wins.push({ at: this.now, peer: voter.id, epoch: event.epoch });
        for (const observer of observers) observer.trace?.(voter, event);
        super.observe(voter, event);
      }
      override register(): void {}
      override unregister(): void {}
    }
    this.#world = new World({
      peers,
      seed,
      step,
      check: watched,
      election: { electorate: ids.slice(0, options.voters), ...election },
      latency: uniform(...latency),
      disk: uniform(...disk),
      clock: (peer) => ({ rate: options.rate?.(peer) ?? 1, offset: 0 }),
      name: (peer) => ids[peer]!,
      uri: (peer) => uris[peer]!,
    });
    this.#latency = latency;
    this.heal();
  }

  get now(): number {
    return this.#world.now;
  }

  node(id: string): Voter {
    return this.#world.voterOf(id);
  }

  all(): readonly Voter[] {
    return this.#world.voters;
  }

  feed(id: string, event: Event): void {
    this.node(id).feed(event);
  }

  /** Calls `fn` at `at`. */
  at(at: number, fn: () => void): void {
    this.#world.at(at, fn);
  }

  start(id: string): void {
    if (this.node(id).up) return;
    this.node(id).start();
    this.feed(id, { kind: "learners", peers: this.ids });
  }

  startAll(): void {
    for (const id of this.ids) this.start(id);
  }

  /** The thread ends. Of its unfinished writes the first may have reached the disk. */
  crash(id: string, reached: "none" | "first" = "none"): void {
    this.node(id).crash(reached === "first");
    this.stallDisk(id, false);
  }

  /** A crash that loses the disk as well. */
  wipe(id: string): void {
    this.node(id).crashAndReplaceDisk({ kind: "missing" });
  }

  /** Writes do not end any more, or do again. */
  stallDisk(id: string, stalled = true): void {
    if (this.node(id).diskStalled !== stalled) this.#world.stallDisk(this.node(id), stalled);
  }

  /** One direction. */
  block(from: string, to: string, blocked = true): void {
    this.#world.link(this.node(from).index, this.node(to).index, { blocked });
  }

  /** Both directions. */
  cut(a: string, b: string): void {
    this.block(a, b);
    this.block(b, a);
  }

  /** Only links within one of the groups remain. */
  partition(...groups: readonly (readonly string[])[]): void {
    for (const a of this.ids) {
      for (const b of this.ids) {
        this.block(
          a,
          b,
          a !== b && !groups.some((group) => group.includes(a) && group.includes(b)),
        );
      }
    }
  }

  /** From now on all links are like that. */
  trouble(trouble: Trouble): void {
    this.#trouble = trouble;
    const { latency: [min, max] = this.#latency, loss = 0 } = trouble;
    // A message that waits for no other travels twice.
    const rules = { latency: uniform(min / 2, max / 2), reordering: 1, loss };
    for (const from of this.ids.keys()) {
      for (const to of this.ids.keys()) this.#world.link(from, to, rules);
    }
  }

  /** Every link as it was at first. */
  heal(): void {
    this.#world.heal();
    this.trouble({});
  }

  run(until: number): void {
    this.#world.run(until);
    this.#check();
  }

  /** Runs until `met`, at most `within` ms; gives whether it was met. */
  runUntil(met: () => boolean, within: number): boolean {
    const wasMet = this.#world.runUntil(met, within);
    this.#check();
    return wasMet;
  }

  #check(): void {
    const [first] = this.#world.violations;
    if (first !== undefined) throw new Broken(first.invariant, first.message);
  }

  /** The peer that serves now. */
  serving(): string | undefined {
    return this.all().find(({ up, state, time }) => up && isServing(state, time))?.id;
  }

  /** The tracker that all of `among` that are up follow in one epoch. */
  agreed(among: readonly string[] = this.ids): string | undefined {
    return this.#world.agreed(among.map((id) => this.node(id)))?.id;
  }
}

/** A started network whose peers agree on a tracker that serves. */
export function settledNetwork(
  options: NetworkOptions,
  observers: readonly Observer[] = [],
): { readonly network: Network; readonly tracker: string } {
  const network = new Network(options, observers);
  network.startAll();
  const settled = () => network.agreed() !== undefined && network.serving() === network.agreed();
  if (!network.runUntil(settled, 10_000)) {
    throw new Error(`No tracker after 10 s, seed ${options.seed}`);
  }
  return { network, tracker: network.agreed()! };
}

/** The same, watched for every invariant. */
export function watchedNetwork(options: NetworkOptions): ReturnType<typeof settledNetwork> {
  return settledNetwork({ ...options, watched: true });
}
