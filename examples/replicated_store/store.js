// A store for one number. It has a bug on purpose, which README.md finds and fixes.

import { actor } from "troupe";

export const replica = actor(async (ctx, path) => {
  const stored = await ctx.store(path, 0);
  return { load: () => stored.value, save: (value) => stored.set(value) };
});

export const primary = actor((ctx) => {
  const replica = ctx.registry.via("replica").with({ timeout: 200 });
  let cached;
  return {
    async read() {
      return cached ??= await retry(ctx, () => replica.ask.load());
    },
    // deno-lint-ignore require-await -- the fix adds an await
    async write(value) {
      replica.tell.save(value);
      cached = value;
    },
  };
});

async function retry(ctx, call) {
  for (;;) {
    try {
      return await call();
    } catch {
      await ctx.sleep(20);
    }
  }
}
