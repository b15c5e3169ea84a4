// Implements `BroadcastChannel` for simulated threads. A channel reaches only those of its own world
// and of the test, and closes when its thread exits.

import { AsyncResource } from "node:async_hooks";
import workerThreads from "node:worker_threads";
import { RUNTIME } from "../../../actors/runtime/core/platform.ts";
import type { SimulatedEnvironment } from "../../ambient.ts";
import { ENVIRONMENT, patchClass, type VirtualImplementation, wrapFunction } from "./patch.ts";
import { scheduleImmediate } from "./time.ts";

interface Channel extends EventTarget {
  readonly name: string;
  postMessage(message: unknown): void;
  close(): void;
}

/** The global class. That of `node:worker_threads` is the same, or a subclass. */
const RealChannel = Reflect.get(globalThis, "BroadcastChannel") as new (name: string) => Channel;

/** The open channels of simulated threads. For the runtime, they are closed. */
const simulated = new Map<Channel, {
  readonly environment: SimulatedEnvironment;
  readonly context: AsyncResource;
  readonly exitListener: Disposable;
  /** The messages that the channel has not dispatched yet. */
  readonly inbox: { readonly message: unknown }[];
}>();

/** The channels that an actor has opened and not closed, even after its thread's exit. */
const openedByActors = new WeakSet<Channel>();

const open: VirtualImplementation = ({ environment, real }) => {
  const channel = ENVIRONMENT.run(undefined, real) as Channel;
  // A subclass may override `close`, and its constructor has not finished yet.
  RealChannel.prototype.close.call(channel);
  openedByActors.add(channel);
  if (environment.hasExited()) return channel;
  const exitListener = environment.onExit(() => simulated.delete(channel));
  const context = new AsyncResource("troupe");
  simulated.set(channel, { environment, context, exitListener, inbox: [] });
  return channel;
};

/** Sends a copy of `message` to the other simulated channels with the name of `sender`. */
function deliver(sender: Channel, message: unknown): void {
  // A module that worlds share can keep a channel, so the caller's world comes first.
  const world = (ENVIRONMENT.getStore() ?? simulated.get(sender)?.environment)?.world;
  for (const [receiver, { environment, context, inbox }] of simulated) {
    if (receiver === sender || receiver.name !== sender.name) continue;
    if (world !== undefined && world !== environment.world) continue;
    inbox.push({ message: structuredClone(message) });
    const dispatch = (): void => {
      const next = inbox.shift();
      if (next === undefined || !simulated.has(receiver)) return;
      receiver.dispatchEvent(new MessageEvent("message", { data: next.message }));
    };
    context.runInAsyncScope(() => scheduleImmediate(environment, dispatch));
  }
}

export function patchChannels(): void {
  wrapFunction(RealChannel.prototype, "postMessage", (real) =>
    function (this: Channel, ...args) {
      if (!openedByActors.has(this)) real.apply(this, args);
      else if (ENVIRONMENT.getStore()?.hasExited()) return;
      else {
        const relay = ENVIRONMENT.run(undefined, () => new RealChannel(this.name));
        try {
          real.apply(relay, args);
        } finally {
          relay.close();
        }
      }
      deliver(this, args[0]);
    });
  wrapFunction(RealChannel.prototype, "close", (real) =>
    function (this: Channel) {
      simulated.get(this)?.exitListener[Symbol.dispose]();
      simulated.delete(this);
      openedByActors.delete(this);
      real.call(this);
    });
  // Deno's function accepts no channel.
  if (RUNTIME !== "deno") {
    wrapFunction(
      workerThreads,
      "receiveMessageOnPort",
      (real) => (port) =>
        openedByActors.has(port) ? simulated.get(port)?.inbox.shift() : real(port),
    );
  }
  for (const target of [globalThis, workerThreads]) patchClass(target, "BroadcastChannel", open);
}
