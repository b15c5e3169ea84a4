// Sends each value across each boundary on real threads and in simulation, and compares the results.

import assert from "node:assert/strict";
import { join } from "node:path";
import { after, test } from "node:test";
import {
  type ActorSystem,
  createPool,
  keyed,
  type Placement,
  sqliteStorage,
  supervisor,
  type SystemEvent,
} from "../../../src/actor.ts";
import { tempDir } from "../../support/temp_dir.ts";
import { COURIER, type Parcel } from "./fixtures/courier.ts";
import {
  changeValue,
  CLONEABLE,
  describeValue,
  JSON_VALUES,
  NOT_CLONEABLE,
} from "./fixtures/values.ts";
import { describeFailure, patient, startSimulation, startThreads } from "./runtimes.ts";

const WORKER: Placement = { pool: "worker" };

/** The placements of the sender and the receiver. */
interface Route {
  readonly from: Placement;
  readonly to: Placement;
}

const ROUTES: Record<string, Route> = {
  "within the main thread": { from: "local", to: "local" },
  "to a worker thread": { from: "local", to: WORKER },
  "from a worker thread": { from: WORKER, to: "local" },
};

/** The methods of a courier that examine the value that has arrived. */
interface Destination {
  describeReceived(): string | Promise<string>;
  changeReceived(): unknown;
}

/** A sender and a receiver in one system. */
interface Couriers {
  readonly system: ActorSystem;
  readonly route: Route;
  readonly sender;
  readonly receiver;
  /** The receiver's name and group. */
  readonly name: string;
}

/** One attempt to send a value. */
interface Attempt extends Couriers {
  readonly parcel: Parcel;
}

/** Each function sends the parcel. It returns the destination, unless that is the receiver. */
const BOUNDARIES: Record<string, (attempt: Attempt) => Promise<Destination | void>> = {
  "an ask's argument": ({ sender, receiver, parcel }) => sender.ask.sendByAsk(parcel, receiver),
  "a tell's argument": ({ sender, receiver, parcel }) => sender.ask.sendByTell(parcel, receiver),
  "an argument with a transfer list": ({ sender, receiver, parcel }) =>
    sender.ask.sendWithTransfer(parcel, receiver),
  "the argument of an ask by name": ({ sender, parcel, name }) =>
    sender.ask.sendByName(parcel, name),
  "a message to a group": ({ sender, receiver, parcel, name }) =>
    sender.ask.sendToGroup(parcel, name, receiver),
  "a pool's task": async ({ system, sender, parcel }) => {
    await sender.ask.sendByName(parcel, "pool");
    return patient(system.registry.via("pool")).ask;
  },
  "a child's start argument": async ({ sender, parcel, route }) =>
    patient(await sender.ask.sendToChild(parcel, route.to)).ask,
  "a reply": ({ sender, receiver, parcel }) => receiver.ask.fetchReply(parcel, sender),
  "a refusal's cause": ({ sender, receiver, parcel }) => receiver.ask.fetchRefusal(parcel, sender),
  "a stream's item": ({ sender, receiver, parcel }) => receiver.ask.fetchStream(parcel, sender),
  "a channel's item": ({ sender, receiver, parcel }) => receiver.ask.fetchPublished(parcel, sender),
  "an event's data": async ({ system, sender, parcel, name }) => {
    let receive!: (event: SystemEvent) => void;
    const event = new Promise<SystemEvent>((resolve) => receive = resolve);
    using _listener = system.on(name, receive);
    await sender.ask.sendAsEvent(parcel, name);
    return inTest((await event).data);
  },
  "a name's metadata": async ({ sender, receiver, parcel, name }) => {
    await sender.ask.sendToRegistry(parcel, `${name}.sender`);
    await receiver.ask.readRegistry(`${name}.sender`);
  },
  "a store's value": async ({ sender, receiver, parcel }) => {
    const path = join(folder.path, uniqueName());
    await sender.ask.sendToStore(parcel, path);
    await receiver.ask.readStore(path);
  },
  "a durable key's state": async ({ system, parcel, route }) => {
    const keyName = `${route.from === WORKER ? "remote" : "local"}/${uniqueName()}`;
    const key = patient(system.registry.via(keyName));
    await key.ask.sendToState(parcel);
    await system.stop(await system.registry.whereis(keyName));
    await key.ask.readState();
    return key.ask;
  },
  "an exit reason": async (attempt) => inTest((await exitReason(attempt, "stop")).detail),
  "a crash's cause": async (attempt) => inTest((await exitReason(attempt, "crash")).error?.cause),
};

function inTest(value: unknown): Destination {
  return { describeReceived: () => describeValue(value), changeReceived: () => changeValue(value) };
}

async function exitReason({ system, parcel, route }: Attempt, method: "stop" | "crash") {
  const ref = await system.spawn(COURIER, undefined, { placement: route.from });
  const down = system.down(ref);
  ref.tell[method](parcel);
  return (await down).reason;
}

let nameCount = 0;

function uniqueName(): string {
  return `name-${nameCount++}`;
}

async function spawnCouriers(system: ActorSystem, route: Route): Promise<Couriers> {
  const name = uniqueName();
  const sender = await system.spawn(COURIER, undefined, { placement: route.from });
  const receiver = await system.spawn(COURIER, undefined, { placement: route.to, name });
  await system.registry.join(name, receiver);
  return { system, route, sender: patient(sender), receiver: patient(receiver), name };
}

async function sendOne(boundary: string, attempt: Attempt): Promise<string> {
  const { sender, receiver } = attempt;
  const destination = await BOUNDARIES[boundary](attempt) ?? receiver.ask;
  const [received, sent] = await Promise.all([
    destination.describeReceived(),
    sender.ask.describeSent(),
  ]);
  await destination.changeReceived();
  const isShared = await sender.ask.describeSent() !== sent;
  return isShared ? `shared with the sender: ${received}` : `copied: ${received}`;
}

/** Returns a description of what arrived, or of the failure, for each value. */
async function sendAll(
  system: ActorSystem,
  boundary: string,
  route: Route,
  isChanged: boolean,
): Promise<Record<string, string>> {
  const results = {};
  let couriers: Couriers | undefined;
  for (const value of Object.keys({ ...CLONEABLE, ...NOT_CLONEABLE })) {
    couriers ??= await spawnCouriers(system, route);
    try {
      results[value] = await sendOne(boundary, { ...couriers, parcel: { value, isChanged } });
    } catch (error) {
      results[value] = `rejected: ${describeFailure(error)}`;
      // The error has crashed a courier.
      couriers = undefined;
    }
  }
  return results;
}

async function startSystem(start: typeof startThreads): Promise<ActorSystem> {
  const runtime = await start({ threads: { worker: { size: 1 } } });
  after(() => runtime[Symbol.asyncDispose]());
  const { system } = runtime;
  await createPool(system, COURIER, undefined, { name: "pool", size: 1 });
  const storage = sqliteStorage(":memory:");
  await system.spawn(supervisor({}, [
    keyed({ name: "local", start: COURIER, storage }),
    keyed({ name: "remote", start: COURIER, storage, placement: WORKER }),
  ]));
  return system;
}

const folder = await tempDir();
const threads = await startSystem(startThreads);
const simulation = await startSystem(startSimulation);
after(() => folder[Symbol.asyncDispose]());

const JSON_BOUNDARIES = ["a store's value", "a durable key's state"];

/** Listeners receive the class instances of an actor on the main thread as they are. */
function isPassedByReference(boundary: string, route: Route, value: string): boolean {
  return boundary === "an event's data" && route.from === "local" &&
    /class instance|error|handle/.test(value);
}

for (const boundary of Object.keys(BOUNDARIES)) {
  test(`${boundary} is the same copy on real threads and in simulation`, async () => {
    const accepted = JSON_BOUNDARIES.includes(boundary) ? JSON_VALUES : CLONEABLE;
    const unchanged = await sendAll(simulation, boundary, ROUTES["from a worker thread"], false);
    for (const [routeName, route] of Object.entries(ROUTES)) {
      const real = await sendAll(threads, boundary, route, true);
      const simulated = await sendAll(simulation, boundary, route, true);
      assert.deepEqual({ [routeName]: simulated }, { [routeName]: real });
      // The runtimes could agree on a wrong result.
      for (const value of Object.keys(accepted)) {
        if (isPassedByReference(boundary, route, value)) continue;
        const message = `${value}, ${routeName}: ${real[value]}`;
        assert.match(real[value], /^copied: .*value: /, message);
        assert.equal(real[value], unchanged[value], message);
      }
    }
  });
}
