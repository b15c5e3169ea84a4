import assert from "node:assert/strict";
import { AsyncResource } from "node:async_hooks";
import { test } from "node:test";
import { actor, child, keyed, refuse, sqliteStorage, supervisor } from "../../../src/mod.ts";
import { simulate } from "../../../src/testing.ts";

/**
 * Calls each of `methods` at once in one key, and returns the warnings and the mailer's messages.
 * `limit` starts a task in the async context of an earlier method, as a busy limiter does.
 */
async function run(...methods) {
  const [mails, warnings] = [[], []];
  const start = actor(async (ctx) => {
    const key = {
      ctx,
      balance: await ctx.state(100),
      history: ctx.entries("history"),
      updates: ctx.channel(),
      mailer: ctx.registry.via("mailer"),
    };
    return {
      occupyLimiter: () => void (key.limit = AsyncResource.bind((task) => task())),
      method: (index) => methods[index](key),
      beside: (index) => methods[index](key),
    };
  }, { interleaving: ["beside"] });
  const mailer = actor(async (ctx) => {
    await ctx.registry.join("mailers", ctx.self);
    return { confirm: (text) => void mails.push(text) };
  });
  const wallets = keyed({ name: "wallet", start, storage: sqliteStorage(":memory:") });
  const root = supervisor({}, [child({ id: "mailer", name: "mailer", start: mailer }), wallets]);
  await using world = await simulate({ seed: 1, root, onCrash: false });
  world.system.on("storage.warning", ({ data }) => warnings.push(data.message));
  const { ask } = world.registry.via(wallets, "ada");
  await ask.occupyLimiter();
  await Promise.allSettled(
    methods.map(({ name }, index) => name === "beside" ? ask.beside(index) : ask.method(index)),
  );
  await world.advance(10_000);
  return { mails, warnings: warnings.join() };
}

const MESSAGES = {
  "tell": ({ mailer }) => mailer.tell.confirm("paid"),
  "ask": ({ mailer }) => mailer.ask.confirm("paid"),
  "publication to a group": ({ ctx }) => ctx.registry.publish("mailers", "confirm", "paid"),
  "publication to a channel": ({ updates }) => updates.publish("paid"),
};

const pay = (message, end) => async (key) => {
  key.balance.value -= 30;
  await key.limit(() => message(key));
  await end(key);
};

for (const [title, message] of Object.entries(MESSAGES)) {
  test(`a limiter's ${title} is reported if its method's changes are discarded`, async () => {
    const { warnings } = await run(pay(message, () => refuse("declined")));
    assert.match(warnings, /wallet\/ada has discarded .* has already left.*AsyncResource\.bind/);
  });
}

test("a limiter's tell is reported if its key is killed before the method returns", async () => {
  const kill = ({ ctx }) => new Promise(() => void ctx.kill(ctx.self).catch(() => {}));
  assert.match((await run(pay(MESSAGES.tell, kill))).warnings, /its tell .* has already left/);
});

test("a timer's tell leaves at once, without a warning, beside a method that succeeds", async () => {
  const waitForReply = ({ limit, mailer }) => limit(() => mailer.ask.confirm("asked"));
  assert.deepEqual(await run(pay(MESSAGES.tell, waitForReply)), {
    mails: ["paid", "asked"],
    warnings: "",
  });
});

test("held tells cause no warning, even if the next transaction is discarded", async () => {
  const result = await run(
    ({ balance, mailer }) => {
      balance.value -= 30;
      mailer.tell.confirm("paid");
    },
    async ({ balance, ctx, mailer }) => {
      mailer.tell.confirm("checking");
      balance.value -= 30;
      mailer.tell.confirm("discarded");
      await ctx.sleep(1_000);
      refuse("declined");
    },
  );
  assert.deepEqual(result, { mails: ["paid", "checking"], warnings: "" });
});

const ACCESSES = {
  "the value": [({ balance }) => balance.value = 70, ({ balance }) => balance.value],
  "the alarm": [({ balance }) => balance.alarm = 8e12, ({ balance }) => balance.alarm],
  "an entry": [({ history }) => history.set(1, 30), ({ history }) => history.get(1)],
  "a list": [({ history }) => history.set(2, 30), ({ history }) => history.list({ after: 1 })],
};

for (const [title, [change, read]] of Object.entries(ACCESSES)) {
  test(`a limiter's read of ${title} is reported only if it misses a change`, async () => {
    const readAfter = (changes) => async (key) => {
      for (const each of changes) each(key);
      await key.limit(() => read(key));
    };
    const others = Object.values(ACCESSES).map(([each]) => each).filter((each) => each !== change);
    assert.match((await run(readAfter([change]))).warnings, /has read saved data/);
    assert.equal((await run(readAfter(others))).warnings, "");
  });
}

test("a limiter's read is reported if it misses the unsaved change of an earlier method", async () => {
  const [change, read] = ACCESSES["the value"];
  const { warnings } = await run(change, (key) => key.limit(() => read(key)));
  assert.match(warnings, /has read saved data/);
});

test("an interleaving method reads saved data without a warning", async () => {
  const result = await run(
    async function beside({ balance, ctx, mailer }) {
      await ctx.sleep(100);
      mailer.tell.confirm(balance.value);
    },
    async ({ balance, ctx }) => {
      balance.value = 70;
      await ctx.sleep(1_000);
    },
  );
  assert.deepEqual(result, { mails: [100], warnings: "" });
});
