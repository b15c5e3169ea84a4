/** Runs each recipe in virtual time. In a service, pass each `root` to `createSystem()`. */
import { simulate } from "../../src/testing.ts"; // import first, to patch the clock
import { once } from "node:events";
import { keyed, sqliteStorage, supervisor } from "../../src/mod.ts";
import { createAssistant } from "./assistant.ts";
import { createDigest } from "./digest.ts";
import { createSubscription } from "./subscription.ts";
import { createWebhook } from "./webhook.ts";

const DAY_MS = 24 * 3_600_000;

const sleep = (ms: number) => new Promise<void>((resolve) => setTimeout(resolve, ms));

/** A stand-in for a request that hangs. */
async function post(_event: string, signal: AbortSignal): Promise<void> {
  await once(signal, "abort");
  throw signal.reason;
}

/** A stand-in for a language model. */
async function* generate(prompt: string): AsyncIterable<string> {
  for (const token of ["You", " said ", prompt]) yield await sleep(50).then(() => token);
}

async function sendDigest(user: string): Promise<void> {
  console.log(`Digest for ${user} at ${new Date().toISOString().slice(0, 16)} UTC`);
  await sleep(50);
}

const storage = sqliteStorage(":memory:");
const digests = keyed({ name: "digest", start: createDigest(sendDigest), storage });
const webhooks = keyed({ name: "webhook", start: createWebhook(post), storage });
const assistants = keyed({ name: "assistant", start: createAssistant(generate), storage });
const subscription = createSubscription(() => sleep(1_000));
const subscriptions = keyed({ name: "subscription", start: subscription, storage });

async function deliverWebhook(): Promise<void> {
  await using world = await simulate({ seed: 1, root: supervisor({}, [webhooks]) });
  const { ask } = world.registry.via(webhooks, "acme");
  const outcomes = await ask.watch();
  await ask.deliver("paid");
  for await (const _outcome of outcomes) break;
  for (const [attempt, reason] of await ask.failures()) {
    console.log(`Webhook ${attempt}: ${reason}`);
  }
}

async function renewSubscription(): Promise<void> {
  await using world = await simulate({ seed: 1, root: supervisor({}, [subscriptions]) });
  const { ask } = world.registry.via(subscriptions, "ada");
  await ask.subscribe();
  await world.advance(45 * DAY_MS);
  console.log(`Subscription ${await ask.cancel()} after 45 days`);
  await world.advance(45 * DAY_MS);
  console.log(`Invoices: ${(await ask.invoices()).map(([, outcome]) => outcome).join(", ")}`);
}

async function sendDailyDigests(): Promise<void> {
  await using world = await simulate({ seed: 1, root: supervisor({}, [digests]) });
  await world.advance(89 * DAY_MS); // from 1 January 2024 to the day before summer time begins
  await world.registry.via(digests, "ada").ask.subscribe("Europe/Berlin");
  await world.advance(2 * DAY_MS);
}

async function streamReply(): Promise<void> {
  await using world = await simulate({ seed: 1, root: supervisor({}, [assistants]) });
  const ada = world.registry.via(assistants, "ada");
  const updates = await ada.ask.watch();
  await ada.with({ idempotencyKey: "question-1" }).ask.chat("question-1", "hello");
  for await (const update of updates) {
    console.log(JSON.stringify(update));
    if ("reply" in update) break;
  }
}

await deliverWebhook();
await renewSubscription();
await sendDailyDigests();
await streamReply();
