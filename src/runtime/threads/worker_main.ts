import process from "node:process";
import { parentPort, workerData } from "node:worker_threads";
import type { ActorDefinition, ActorId, ExitReason, NodeId, Protocol } from "../../actor/mod.ts";
import { kernelId, keyedRandom, toError } from "../../actor/mod.ts";
import { isSinceEnd } from "../../actor/after_end.ts";
import type { RemoteSpawn } from "../../actor/host.ts";
import { ActorNode } from "../../actor/node.ts";
import { makeRef } from "../../actor/make_ref.ts";
import { nameLost, RegistryClient } from "../../registry/client.ts";
import { threadClock } from "./clock.ts";
import { EventOutbox } from "./event_outbox.ts";
import { ThreadHost } from "./host.ts";
import { kernelMethods } from "../core/kernel.ts";
import { OutOfMemoryError } from "../core/errors.ts";
import { haveDefinition, loadDefinition } from "../core/load_definition.ts";
import { every, heapWatch, ownTid } from "./platform.ts";
import { ASYNC_CONTEXTS } from "../core/platform.ts";
import { PlaceFaults } from "../core/place_faults.ts";
import { dozeOf, IDLE_BEATS } from "../core/liveness.ts";
import { HeartbeatWriter } from "../core/heartbeat.ts";
import { warmUpNodeLoss } from "./jit_warmup.ts";
import { sleepWhenTold } from "./sleep_before_end.ts";
import { spawnElsewhere, spawnRequest } from "../core/spawn_request.ts";
import type { ThreadStart } from "./thread_script.ts";
import type { MainKernelProtocol, ThreadData } from "../core/wire.ts";

const MAIN = "main" as NodeId;

/** Milliseconds from a thread's first link to its warm-up, which would slow down its start. */
const SETTLED = 100;

/**
 * Makes this thread a node of the system that started it, once that says which. The whole of a thread's entry module.
 *
 * @param own what the module exports that this thread was started for, where its entry has that already
 */
export function runThread(own?: ActorDefinition<never, Protocol>): void {
  parentPort?.once("message", (data) => becomeNode(data as ThreadData));
  // The asker of its actor hears what is wrong with it.
  const { module } = workerData as ThreadStart;
  if (module === undefined) return;
  if (own !== undefined) haveDefinition(module, own);
  else loadDefinition({ url: module, export: "default" }).catch(() => {});
}

function becomeNode(data: ThreadData): void {
  const { node: id, port, start, seed, heartbeat: memory, beatMs, heap } = data;
  const clock = threadClock(start);
  const heartbeat = new HeartbeatWriter(memory);
  heartbeat.runsAs(ownTid());
  const look = heapWatch();
  const beat = (): void => {
    const { used, exhausted } = look();
    heartbeat.beat(performance.now(), used);
    if (exhausted) crash(new OutOfMemoryError(id, heap));
  };
  const host: ThreadHost = new ThreadHost(clock, keyedRandom(seed), {
    connect: (to) => main.tell.connect(id, to),
    heartbeat,
    ...(data.faults && { faults: new PlaceFaults(data.faults) }),
    spawn: async (request: RemoteSpawn) =>
      await spawnElsewhere(main, spawnRequest(request), request.options.signal),
    kill: (actor) => main.tell.kill(actor),
    emit: (event) => events.add(event),
    sending(to) {
      if (to === MAIN) events.flush();
    },
    // Later, so that what the actor sent last goes out before the thread is ended.
    ended(actor: ActorId, reason: ExitReason) {
      const at = clock.now();
      void host.linked().then(() => setImmediate(() => main.tell.ended(actor, reason, at)));
    },
  });
  const names: RegistryClient = new RegistryClient({
    node: id,
    clock,
    sender: () => node.outside,
    announce: async (actor) => await main.ask.announce(actor),
    want: async () => await main.ask.wantRegistry(),
    lost: (record) => nameLost(node, record),
  });
  const node: ActorNode = new ActorNode(id, host, names, ASYNC_CONTEXTS);
  // Outlives slow starts elsewhere: the actor's own start timeout decides.
  const main = makeRef<MainKernelProtocol>(node.outside, kernelId(MAIN), "main")
    .with({ timeout: Infinity });
  const events = new EventOutbox(clock, (batch) => main.tell.events(batch));
  host.attach(node);
  host.link(MAIN, port);
  const kernel = kernelMethods(node, host, names);
  let alone = true;
  const link: typeof kernel.link = (to, port, place) => {
    kernel.link(to, port, place);
    if (alone) setTimeout(() => void warmUpNodeLoss(node, host), SETTLED).unref();
    alone = false;
  };
  node.spawning.installKernel({ ...kernel, link } as unknown as Protocol);

  // An error that no call can be blamed for is the thread's: it ends, and says why.
  let ends = false;
  const crash = (error: unknown): void => {
    ends = true;
    try {
      main.tell.crashed(id, toError(error));
      node.hurry();
      host.farewell(toError(error));
    } finally {
      process.exit(1);
    }
  };
  process.on("exit", (code) => {
    if (!ends) host.farewell(new Error(`its thread exited with code ${code}`));
  });
  pulse(heartbeat, beatMs, beat);
  if (data.faults !== undefined) sleepWhenTold(() => host.abandon());
  const stray = (error: unknown): void => {
    if (!isSinceEnd(error)) crash(error);
  };
  process.on("uncaughtException", stray);
  process.on("unhandledRejection", stray);
  main.tell.ready(id);
}

/** Calls `beat` now and every `ms` milliseconds, and less often while no message comes. */
function pulse(heartbeat: HeartbeatWriter, ms: number, beat: () => void): void {
  let [begun, idle] = [0, 0];
  const next = (): number => {
    idle = heartbeat.begun === begun ? idle + 1 : 0;
    begun = heartbeat.begun;
    if (idle === IDLE_BEATS) heartbeat.doze(dozeOf(ms), wake);
    beat();
    return idle < IDLE_BEATS ? ms : ms + dozeOf(ms);
  };
  const wake = (): void => {
    beating[Symbol.dispose]();
    beating = every(ms, next);
  };
  let beating = every(ms, next);
  beat();
}
