// The instrument of the calibration, which runs inside each member. On every tick, a probe reads
// its clocks, sends messages to the other members, asks the registry and writes to its disk. This
// file is also the module of the `system` scenarios.

import {
  actor,
  type ActorContext,
  child,
  fromModule,
  moduleUrl,
  supervisor,
} from "../../../src/actor.ts";
import type { SystemModule } from "../../../src/lab.ts";

/** The actors of the system are named like peers, so that both subjects take the same faults. */
export const MEMBERS = ["peer-1", "peer-2", "peer-3", "peer-4", "peer-5"];
/** These actors of the system run on one thread. */
export const SHARING_MEMBERS = ["peer-4", "peer-5"];
export const TICK_MS = 41;
export const LATENCY_MS = 1;
export const DISK_LATENCY_MS = 0.5;
/** The time between the two timers of each tick. */
export const TIMER_GAP_MS = 0.001;

/** `only` can select `announce` in both subjects, because a cluster has a message of that name. */
export const METHODS = ["ping", "announce"];

/** This member's messages are so large that it uses all of its credits within 16 ticks. */
const BUSY_MEMBER = "peer-1";
const BALLAST = "x".repeat(256 * 1024);

/** A tick, or a consequence of the tick with the same `id`. */
export interface Reading {
  readonly what: string;
  readonly member: string;
  readonly id: string;
  /** The true time since the start of the run. */
  readonly t: number;
  /** The actor's ID, which changes with each restart. */
  readonly life: string;
  readonly monotonic: number;
  readonly wall: number;
  readonly outcome?: string;
}

/** In simulation, readings bypass the runtime, so that no fault can delay or lose them. */
export const sink = globalThis as { onProbeReading?(reading: Omit<Reading, "t">): void };

interface ProbeArgs {
  readonly member: string;
  readonly folder: string;
  /** The prefix of the members' registered names. */
  readonly prefix: string;
  readonly scale: number;
}

export function startProbe(ctx: ActorContext, { member, folder, prefix, scale }: ProbeArgs) {
  const { clock, disk, registry, self } = ctx;
  const report = (what: string, id: string, outcome?: string): void => {
    const clocks = { monotonic: clock.now(), wall: clock.wall() };
    const reading = { what, member, id, life: self.id, outcome, ...clocks };
    if (sink.onProbeReading) sink.onProbeReading(reading);
    else ctx.emit("probe", reading);
  };
  const others = MEMBERS.filter((it) => it !== member).map((it) => registry.via(prefix + it));
  let count = 0;
  const tick = (): void => {
    // Low-level timers outlive an actor that shares its thread.
    if (ctx.signal.aborted) return;
    const id = `${self.id}/${count++}`;
    report("tick", id);
    // The gap between two timers that are due together shows how long an event takes.
    for (const ms of [3, 3 + TIMER_GAP_MS]) clock.setTimeout(() => report("timer", id), ms);
    for (const { tell } of others) {
      for (const method of METHODS) tell[method](id, member === BUSY_MEMBER ? BALLAST : "");
    }
    // Only a simulated cluster has registry faults, and real threads have no time to spare.
    if (sink.onProbeReading) registry.list().then(() => report("names", id), () => {});
    disk.makeDirectory(`${folder}/probe`).then(
      () => report("disk", id, "ok"),
      (error) => report("disk", id, error.code),
    );
    clock.setTimeout(tick, TICK_MS * scale);
  };
  clock.setTimeout(tick, (1 + 8 * MEMBERS.indexOf(member)) * scale);
  return {
    ping: (id: string) => report("ping", id),
    announce: (id: string) => report("announce", id),
  };
}

export const probe = actor(startProbe);

const url = moduleUrl("./probe.ts", import.meta.url);

export const options: SystemModule["options"] = {
  latency: () => LATENCY_MS,
  disk: { latency: () => DISK_LATENCY_MS },
  threads: { shared: { size: 1 } },
};

export const root: SystemModule["root"] = ({ folder, params }) =>
  supervisor(
    { intensity: 1_000 },
    MEMBERS.map((member) =>
      child({
        id: member,
        name: member,
        start: fromModule<typeof probe>(url, "probe"),
        args: { member, folder, prefix: "", scale: Number(params["scale"]) },
        placement: SHARING_MEMBERS.includes(member) ? { pool: "shared" } : "thread",
      })
    ),
  );
