/**
 * A chat room that tracks presence with monitors. The room notifies the other guests when a guest
 * leaves, crashes or loses its thread.
 */
import type { ActorDefinition, ActorRef } from "../src/mod.ts";
import { actor, createSystem, fromModule, moduleUrl, refuse } from "../src/mod.ts";
import type guest from "./chat_room/guest.ts";
import type { Guest, Listener, Room } from "./chat_room/guest.ts";

const DEPARTURES: Readonly<Record<string, string>> = {
  shutdown: "left",
  nodedown: "was disconnected",
};

const room: ActorDefinition<void, Room> = actor((ctx): Room => {
  const guests = new Map<string, ActorRef<Listener>>();
  const broadcast = (line: string): void => guests.forEach((other) => other.tell.hear(line));
  return {
    enter(name, ref) {
      if (guests.has(name)) refuse(`The name ${name} is taken`);
      guests.set(name, ref);
      broadcast(`${name} joined`);
      ctx.monitor(ref, ({ reason }) => {
        guests.delete(name);
        broadcast(`${name} ${DEPARTURES[reason.kind] ?? "crashed"}`);
      });
    },
    say: (name, text) => broadcast(`${name}: ${text}`),
    present: () => [...guests.keys()],
  };
});

await using system = await createSystem({ onCrash: false });
const lobby = await system.spawn(room);
const ada = await system.spawn(
  actor(() => ({ hear: (line: string) => console.log(line) })),
  undefined,
);
await lobby.ask.enter("Ada", ada);

const module = fromModule<typeof guest>(moduleUrl("./chat_room/guest.ts", import.meta.url));
const enter = (name: string): Promise<ActorRef<Guest>> =>
  system.spawn(module, { name, room: lobby }, { placement: "thread" });
const bob = await enter("Bob");
const cy = await enter("Cy");
const dee = await enter("Dee");
await enter("Bob").catch(({ message }: Error) => console.log(message.replace(/.*: /, "")));

await bob.ask.say("hello");
await system.stop(bob);
const down = system.down(cy);
system.terminate(cy.node);
await down;
await dee.ask.say("crash").catch(() => {});
await system.down(dee);
// Print through Ada's mailbox, so that her earlier messages are printed first.
await ada.ask.hear(`Present: ${(await lobby.ask.present()).join(", ")}`);
