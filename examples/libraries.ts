import { createHash } from "node:crypto";
import { moduleUrl } from "../src/actor.ts";
import { everySeed, SeedFailedError, stragglers } from "../src/testing.ts";
import type { TestWorld } from "../src/testing.ts";

const MAILER = moduleUrl("./libraries/mailer.ts", import.meta.url);
/** Of every event, id and date of all worlds: the same on every runtime. */
const all = createHash("sha256");

/** Somebody clicks twice, and once more after a minute. */
const clicking = (careful: boolean) => async (world: TestWorld): Promise<void> => {
  // Each world has its own `uuid`, which keeps the last time and a counter in its module.
  const { mailer } = await world.load<typeof import("./libraries/mailer.ts")>(MAILER);
  const { ask } = await world.spawn(mailer, careful, { name: "mailer" });
  await Promise.all([ask.send("Ada"), ask.send("Ada")]);
  await world.advance(61_000);
  await ask.send("Ada");
  const sent = await ask.sent();
  all.update(sent.join());
  if (sent.length !== 2) throw new Error(`${sent.length} mails went, the first ${sent[0]}`);
};

const options = { latency: stragglers(), onTrace: (line: string) => void all.update(line) };
for (const careful of [false, true]) {
  try {
    await everySeed(50, clicking(careful), options);
    console.log("careful: two mails in each of 50 worlds");
  } catch (error) {
    if (!(error instanceof SeedFailedError)) throw error;
    console.log(error.message);
  }
}
console.log(`All that happened: ${all.digest("hex").slice(0, 16)}`);
