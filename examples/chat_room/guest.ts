/** A chat room guest that runs in its own thread. */
import type { ActorDefinition, ActorRef } from "../../src/mod.ts";
import { actor } from "../../src/mod.ts";

export type Room = {
  enter(name: string, guest: ActorRef<Listener>): void;
  say(name: string, text: string): void;
  present(): string[];
};

export type Listener = { hear(line: string): void };

export type Guest = Listener & {
  say(text: string): Promise<void>;
};

type Args = { readonly name: string; readonly room: ActorRef<Room> };

const guest: ActorDefinition<Args, Guest> = actor(async (ctx, { name, room }: Args) => {
  await room.ask.enter(name, ctx.selfAs<Guest>());
  return {
    hear() {},
    async say(text) {
      if (text === "crash") throw new Error("simulated bug");
      await room.ask.say(name, text);
    },
  };
});

export default guest;
