/** Runs each recipe in virtual time. In a service, pass each `root` to `createSystem()`. */
import { simulate } from "../../src/testing.ts"; // import first, to patch the clock
import { jobQueue, keyed, queueControl, sqliteStorage, supervisor } from "../../src/mod.ts";
import { createCampaign, createMailQueue } from "./campaigns.ts";
import { createCompletion, createModelQueue } from "./completions.ts";
import { createCrawl, createHostQueue } from "./crawls.ts";
import { createLogin } from "./login.ts";

const storage = sqliteStorage(":memory:");
const idleTimeout = 60_000;

const sleep = (ms: number) => new Promise<void>((resolve) => setTimeout(resolve, ms));

async function sendNewsletter(): Promise<void> {
  const mail = createMailQueue(storage);
  const start = createCampaign(mail, () => sleep(50));
  const campaigns = keyed({ name: "campaign", start, storage, idleTimeout });
  await using world = await simulate({ seed: 1, root: supervisor({}, [mail, campaigns]) });

  const { ask } = world.registry.via(campaigns, "march");
  await ask.launch(Array.from({ length: 25 }, (_, n) => `reader${n}@example.com`));
  for (const seconds of [1, 2, 3]) {
    await world.advance(1_000);
    console.log(`Emails pending after ${seconds} s: ${await ask.pending()}`);
  }
}

async function crawlTwoHosts(): Promise<void> {
  const hosts = createHostQueue(storage);
  const crawls = keyed({ name: "crawl", start: createCrawl(hosts), storage, idleTimeout });
  await using world = await simulate({ seed: 1, root: supervisor({}, [hosts, crawls]) });

  globalThis.fetch = (url) => { // a stand-in for the web
    console.log(`Fetched ${url} after ${Math.round(world.now / 1_000)} s`);
    return Promise.resolve(new Response(null, { status: 204 }));
  };
  const { ask } = world.registry.via(crawls, "site");
  for (const page of ["a.example/1", "a.example/2", "b.example/1"]) {
    await ask.add(`https://${page}`);
  }
  await world.advance(5_000);
}

async function sendLoginCodes(): Promise<void> {
  const sms = jobQueue({ name: "sms", storage });
  const start = createLogin(sms, () => sleep(50));
  const logins = keyed({ name: "login", start, storage, idleTimeout });
  await using world = await simulate({ seed: 1, root: supervisor({}, [sms, logins]) });

  const { ask } = world.registry.via(logins, "ada");
  await ask.sendCode("314159");
  await world.advance(61_000);
  console.log(`Login code: ${await ask.status()}`);

  await queueControl(world.registry, sms).pause();
  await ask.sendCode("271828");
  await world.advance(61_000);
  console.log(`Login code in a paused queue: ${await ask.status()}`);
}

/** One tenant has a backlog of requests that take 90 seconds each. */
async function shareModel(): Promise<void> {
  const model = createModelQueue(storage);
  const start = createCompletion(model, async (prompt) => {
    if (prompt.tenant === "acme") await sleep(90_000);
    return new Response("Hello");
  });
  const completions = keyed({ name: "completion", start, storage, idleTimeout });
  await using world = await simulate({ seed: 1, root: supervisor({}, [model, completions]) });

  const request = (tenant: string, id: number) =>
    world.registry.via(completions, JSON.stringify([tenant, id])).ask;
  const prompt = { text: "Hi", maxOutputTokens: 500 };
  for (let id = 0; id < 100; id++) await request("acme", id).submit({ ...prompt, tenant: "acme" });
  await request("bolt", 0).submit({ ...prompt, tenant: "bolt" });
  await world.advance(1_000);
  console.log(`The quiet tenant's prompt after 1 s: ${(await request("bolt", 0).result()).status}`);
}

await sendNewsletter();
await crawlTwoHosts();
await sendLoginCodes();
await shareModel();
