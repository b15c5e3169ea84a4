import { MessageChannel } from "node:worker_threads";
import type { MessagePort } from "node:worker_threads";
import type { ActorRef, ActorSystem } from "../../src/actor.ts";
import { createSystem, fromModule, moduleUrl } from "../../src/actor.ts";
import type driverActor from "../fixtures/driver.ts";
import type echoActor from "../fixtures/echo.ts";
import type { BaselineTransport, EchoProtocol } from "../fixtures/echo.ts";
import type { Load, TransportKind } from "./messages/driver.ts";
import { Driver } from "./messages/driver.ts";
import { compare, runRounds } from "../harness/rounds.ts";
import type { Row, Section } from "../harness/section.ts";

const ROUNDS = 7;
/** How long each transport is measured in one round. */
const ROUND_MS = 100;

/** The warm-up time of each transport: with many requests in flight, and with one at a time. */
const WARM_UP_MANY_MS = 400;
const WARM_UP_ONE_MS = 1_000;

/** The signature of `Driver.run`, whether the driver is in this thread or in a worker. */
type RunLoad = (transport: TransportKind, load: Load, ms: number) => Promise<number>;

/**
 * Benchmarks asks and tells between threads, against a raw MessagePort and plain comlink. All
 * contestants use the same two threads.
 */
export const messages: Section = {
  name: "messages",
  title: "asks and tells over a link",
  async run() {
    await using system = await createSystem();
    const rows: Row[] = [];
    for (
      const [link, open] of [
        ["main to thread", driveFromMainThread],
        ["thread to thread", driveFromWorker],
      ] as const
    ) {
      rows.push(...await measure(link, await open(system)));
    }
    return {
      rows,
      notes: [
        "All contestants run between the same two threads.",
        "Raw round trip: one number in each direction, without a promise.",
        "Raw RPC: postMessage of an ID, a method and arguments, with a Map of promises.",
        "Bare link: troupe's connection between the threads, without actors.",
        "Tells are sent in bursts of 100 per event loop turn.",
        "Results depend on whether the threads share a core. Use `taskset -c 0` to force one core.",
      ],
    };
  },
};

async function measure(link: string, run: RunLoad): Promise<Row[]> {
  const rows: Row[] = [];
  // Warm up first. With one request at a time, the first rounds would measure unoptimized code.
  for (const transport of ["actor", "raw", "comlink"] as const) {
    await run(transport, { kind: "many", inFlight: 100 }, WARM_UP_MANY_MS);
    await run(transport, { kind: "one" }, WARM_UP_ONE_MS);
  }
  const one = await compareTransports(run, ["actor", "link", "comlink", "raw"], { kind: "one" });
  rows.push({
    name: `${link}: one ask at a time`,
    unit: "/s",
    ...compare(one, "actor", "raw", "raw round trip"),
    aim: ">= 0.9",
  });
  rows.push({ name: "", unit: "/s", ...compare(one, "actor", "comlink", "comlink") });
  rows.push({ name: "", unit: "/s", ...compare(one, "actor", "link", "bare link") });
  for (const [transport, name] of [["link", "the bare link"], ["comlink", "comlink"]] as const) {
    rows.push({
      name: `  limit: ${name} itself`,
      unit: "/s",
      ...compare(one, transport, "raw", "raw round trip"),
    });
  }
  for (const inFlight of [100, 1_000]) {
    const many = await compareTransports(run, ["actor", "raw", "comlink"], {
      kind: "many",
      inFlight,
    });
    rows.push({
      name: `${link}: ${inFlight} asks in flight`,
      unit: "/s",
      ...compare(many, "actor", "comlink", "comlink"),
      ...(inFlight === 1_000 && { aim: ">= 4" }),
    });
    rows.push({ name: "", unit: "/s", ...compare(many, "actor", "raw", "raw RPC") });
  }
  const tells = await compareTransports(run, ["actor", "raw"], { kind: "tells" });
  rows.push({
    name: `${link}: tells`,
    unit: "/s",
    ...compare(tells, "actor", "raw", "one raw post each"),
    aim: ">= 2",
  });
  return rows;
}

function compareTransports(
  run: RunLoad,
  transports: readonly TransportKind[],
  load: Load,
): Promise<Readonly<Record<TransportKind, readonly number[]>>> {
  const contestants = Object.fromEntries(
    transports.map((transport) => [transport, () => run(transport, load, ROUND_MS)]),
  ) as Record<TransportKind, () => Promise<number>>;
  return runRounds(ROUNDS, contestants, 2);
}

async function driveFromMainThread(system: ActorSystem): Promise<RunLoad> {
  const target = await spawnEcho(system);
  const driver = new Driver(target, openBaselinePorts(target));
  return (transport, load, ms) => driver.run(transport, load, ms);
}

/**
 * Runs the driver as an actor in a worker, like a file-sharing peer. The main thread stays idle.
 */
async function driveFromWorker(system: ActorSystem): Promise<RunLoad> {
  const target = await spawnEcho(system);
  const ports = openBaselinePorts(target);
  const module = fromModule<typeof driverActor>(
    moduleUrl("../fixtures/driver.ts", import.meta.url),
  );
  const driver = await system.spawn(module, undefined, { placement: "thread" });
  await driver.with({ transfer: asTransferList(...Object.values(ports)) }).ask.aim(
    target,
    asMessageArgument(ports),
  );
  const patient = driver.with({ timeout: Infinity });
  return (transport, load, ms) => patient.ask.run(transport, load, ms);
}

function spawnEcho(system: ActorSystem): Promise<ActorRef<EchoProtocol>> {
  const module = fromModule<typeof echoActor>(moduleUrl("../fixtures/echo.ts", import.meta.url));
  return system.spawn(module, undefined, { placement: "thread" });
}

/** Opens one MessagePort per baseline transport to the thread of `target`. */
function openBaselinePorts(
  target: ActorRef<EchoProtocol>,
): Readonly<Record<BaselineTransport, MessagePort>> {
  const open = (how: BaselineTransport): MessagePort => {
    const { port1, port2 } = new MessageChannel();
    target.with({ transfer: asTransferList(port2) }).tell.serve(asMessageArgument(port2), how);
    // Do not let the open port keep the process alive.
    port1.unref();
    return port1;
  };
  return { raw: open("raw"), comlink: open("comlink"), link: open("link") };
}

/**
 * Casts ports for the `transfer` option, which accepts ports although its type lists only buffers.
 */
function asTransferList(...ports: MessagePort[]): ArrayBuffer[] {
  return ports as unknown as ArrayBuffer[];
}

/** Casts ports for use as a message argument, whose type rejects objects with methods. */
function asMessageArgument(ports: unknown): never {
  return ports as never;
}
