// Five small services without libraries. Each has a bug unless it is `mended`.
import type { ActorDefinition, ActorRef, Disk } from "../../../../src/actor.ts";
import { actor } from "../../../../src/actor.ts";

async function save(disk: Disk, path: string, value: unknown, synced = true) {
  await disk.remove(`${path}.new`);
  const file = await disk.open(`${path}.new`, "create");
  await file.write(new TextEncoder().encode(JSON.stringify(value)), 0);
  if (synced) await file.sync();
  await file.close();
  await disk.rename(`${path}.new`, path);
  await disk.syncDirectory("/");
}

async function load<T>(disk: Disk, path: string, otherwise: T): Promise<T> {
  if (await disk.stat(path) === undefined) return otherwise;
  try {
    return JSON.parse(new TextDecoder().decode(await disk.readFile(path)));
  } catch {
    return otherwise;
  }
}

/** Gives a file its name before its bytes are safe. */
export const settings: ActorDefinition<
  boolean,
  { choose(next: string): Promise<void>; theme(): string }
> = actor(async ({ disk }, mended: boolean) => {
  let theme = await load(disk, "/theme", "none");
  return {
    async choose(next: string) {
      await save(disk, "/theme", next, mended);
      theme = next;
    },
    theme: () => theme,
  };
});

/** Takes away the draft that it finds at its start, and files it only then. */
export const drafts: ActorDefinition<
  boolean,
  { write(text: string): Promise<void>; all(): Promise<string[]> }
> = actor(async ({ disk }, mended: boolean) => {
  let filed = await load<string[]>(disk, "/filed", []);
  const draft = await load(disk, "/draft", "");
  if (draft !== "" && !filed.includes(draft)) {
    if (!mended) await save(disk, "/draft", "");
    await save(disk, "/filed", filed = [...filed, draft]);
  }
  return {
    write: (text: string) => save(disk, "/draft", text),
    all: async () => [...filed, await load(disk, "/draft", "")],
  };
});

/** Hands out numbers of a block before the block is on disk. */
export const tickets: ActorDefinition<boolean, { take(): Promise<number> }> = actor(
  async (ctx, mended: boolean) => {
    let next = await load(ctx.disk, "/reserved", 0);
    let reserved = next;
    let saved = Promise.resolve();
    return {
      async take() {
        if (next === reserved) {
          const until = reserved += 10;
          saved = saved.then(() => save(ctx.disk, "/reserved", until));
          if (mended) await saved;
        }
        return next++;
      },
    };
  },
);

export const postbox: ActorDefinition<
  void,
  { send(mail: string): void; has(mail: string): boolean }
> = actor(() => {
  const mails = new Set<string>();
  return { send: (mail: string) => void mails.add(mail), has: (mail: string) => mails.has(mail) };
});

/** Strikes a mail out before it is sent. */
export const outbox: ActorDefinition<boolean, { accept(mail: string): Promise<void> }> = actor(
  (ctx, mended: boolean) => {
    const to = ctx.registry.via<{ send(mail: string): void }>("postbox");
    const deliver = async () => {
      const mail = await load(ctx.disk, "/mail", "");
      if (mail === "") return;
      if (!mended) await save(ctx.disk, "/mail", "");
      await to.ask.send(mail);
      if (mended) await save(ctx.disk, "/mail", "");
    };
    ctx.post(deliver);
    return {
      async accept(mail: string) {
        await save(ctx.disk, "/mail", mail);
        ctx.after(1, deliver);
      },
    };
  },
);

export const hall: ActorDefinition<void, Hall> = actor(() => {
  const seats = new Map<number, string>();
  return {
    isFree: (seat: number) => !seats.has(seat),
    give(seat: number, who: string, ifFree: boolean) {
      if (ifFree && seats.has(seat)) return false;
      seats.set(seat, who);
      return true;
    },
  };
});
type Hall = {
  isFree(seat: number): boolean;
  give(seat: number, who: string, ifFree: boolean): boolean;
};

/** Looks whether a seat is free, and takes it in another message. */
export const boxOffice: ActorDefinition<
  { of: ActorRef<Hall>; mended: boolean },
  { book(seat: number, who: string): Promise<boolean> }
> = actor((_ctx, { of, mended }) => ({
  book: async (seat: number, who: string) =>
    await of.ask.isFree(seat) && await of.ask.give(seat, who, mended),
}));
