import process from "node:process";
import { actor, type ActorDefinition, type ActorRef } from "../../../../src/actor.ts";

export type NodeProtocol = {
  /** Returns the ID of this actor, which changes with each restart. */
  id(): string;
  /** Asks the actor `name` and returns `"ok"` or the error code. */
  reach(name: string, timeout: number): Promise<string>;
  note(text: string): void;
  send(name: string, text: string): void;
  /** Sends `count` notes, which consist of `prefix` and a number from 0. */
  flood(name: string, prefix: string, count: number): void;
  notes(): string[];
  /** Creates a folder and returns `"ok"` or the error code. */
  write(path: string): Promise<string>;
  wall(): number;
  /** Emits the event `probe`, and then sets `emitted[0]` without sending any message. */
  emit(emitted: Int32Array): void;
  emitAndExit(): void;
  /** Emits the event `probe` and sends a note to `receiver`, `count` times. */
  emitAndSend(receiver: ActorRef<NodeProtocol>, count: number): void;
  /** Returns the milliseconds that two ticks of a timer with a delay of 1 ms take. */
  timeTicks(timer: "setInterval" | "sleep"): Promise<number>;
};

const codeOf = (work: Promise<unknown>): Promise<string> =>
  work.then(() => "ok", (error) => error.code);

const node: ActorDefinition<void, NodeProtocol> = actor((ctx): NodeProtocol => {
  const notes: string[] = [];
  const other = (name: string) => ctx.registry.via<NodeProtocol>(name);
  const ticks = {
    sleep: () => ctx.sleep(1),
    setInterval: () =>
      new Promise<void>((resolve) => {
        const interval = setInterval(() => resolve(clearInterval(interval)), 1);
      }),
  };
  return {
    id: () => ctx.self.id,
    reach: (name, timeout) => codeOf(other(name).with({ timeout }).ask.id()),
    note: (text) => void notes.push(text),
    send: (name, text) => other(name).tell.note(text),
    flood(name, prefix, count) {
      for (let n = 0; n < count; n++) other(name).tell.note(`${prefix}${n}`);
    },
    notes: () => notes,
    write: (path) => codeOf(ctx.disk.makeDirectory(path)),
    wall: () => ctx.clock.wall(),
    emit(emitted) {
      ctx.emit("probe", {});
      Atomics.store(emitted, 0, 1);
    },
    emitAndExit() {
      ctx.emit("probe", {});
      process.exit(1);
    },
    emitAndSend(receiver, count) {
      for (let n = 0; n < count; n++) {
        ctx.emit("probe", {});
        receiver.tell.note("probe");
      }
    },
    async timeTicks(timer) {
      const start = ctx.clock.now();
      for (let n = 0; n < 2; n++) await ticks[timer]();
      return ctx.clock.now() - start;
    },
  };
});

export default node;
