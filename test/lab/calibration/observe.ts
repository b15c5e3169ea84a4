// Runs a scenario with a probe in each member, and returns the readings.

import { fileURLToPath } from "node:url";
import { moduleUrl } from "../../../src/actor.ts";
import { parseScenario, type Schedule } from "../../../src/lab.ts";
import { type ClusterSubject, openCluster } from "../../../src/lab/cluster/cluster_subject.ts";
import type { Experiment } from "../../../src/lab/core/experiment.ts";
import type { SystemSubject } from "../../../src/lab/system/system_subject.ts";
import { openSystem } from "../../../src/lab/system/open_system.ts";
import { peer } from "../../../src/p2p/peer/mod.ts";
import { type Fault, SLOT_MS, SLOTS, type Subject, UNTIL_MS } from "./draw.ts";
import { DISK_LATENCY_MS, LATENCY_MS, MEMBERS, type Reading, sink, startProbe } from "./probe.ts";

export const CLUSTER = {
  latency: LATENCY_MS,
  supervisor: { backoff: "20ms..20ms", intensity: 1_000 },
};

const probedPeer: typeof peer = {
  ...peer,
  source: undefined,
  async init(ctx, args) {
    const own = await peer.init(ctx, args);
    const probe = startProbe(ctx, {
      member: args.id,
      folder: "/troupe",
      prefix: "p2p.peer.",
      scale: 1,
    });
    // A peer's own announcements begin with an epoch.
    const announce = (first, ...rest) =>
      typeof first === "string" ? probe.announce(first) : own.announce(first, ...rest);
    return { ...own, ...probe, announce };
  },
};

/** @param scale the factor by which all durations are stretched */
export async function toSchedule(file: object, scale = 1): Promise<Schedule> {
  const stretch = (key: string, value: unknown): unknown =>
    ["at", "from", "until", "for", "by", "delay", "jitter"].includes(key)
      ? String(value).replace(/([\d.]+)(ms)?/, (_, ms) => `${ms * scale}ms`)
      : value;
  const text = JSON.stringify(
    { scenario: "calibration", until: UNTIL_MS, quiet: 100, ...file },
    stretch,
  );
  return (await parseScenario(text, { folder: "." })).schedule;
}

/** The times of the readings are divided by `scale`, so that they match `faults`. */
export async function observe(
  subject: Subject,
  faults: readonly Fault[],
  seed: number,
  scale = 1,
): Promise<Reading[]> {
  const system = fileURLToPath(moduleUrl("./probe.ts", import.meta.url));
  const settings = subject === "cluster" ? { cluster: CLUSTER } : { system, params: { scale } };
  const schedule = await toSchedule({ ...settings, faults }, scale);
  const options = { seed: String(seed), mode: subject === "threads" ? "live" : "sim" } as const;
  await using run: Experiment = subject === "cluster"
    ? await openCluster({ ...options, plan: schedule.cluster, mutant: probedPeer })
    : await openSystem(schedule, options);
  if (subject === "cluster") {
    const { cluster } = run.subject as ClusterSubject;
    for (const member of MEMBERS) cluster.disk(member).change({ latency: () => DISK_LATENCY_MS });
  }
  const readings: Reading[] = [];
  if (subject === "threads") {
    (run.subject as SystemSubject).host.system.on("probe", ({ data }) => {
      readings.push({ ...data, t: (data.monotonic - run.start) / scale });
    });
  } else {
    sink.onProbeReading = (reading) => readings.push({ ...reading, t: run.now() });
  }
  try {
    await run.play(schedule);
    await run.subject.time.wait("the last slot", run.until(SLOTS * SLOT_MS * scale));
    return [...readings];
  } finally {
    delete sink.onProbeReading;
  }
}
