/**
 * Runs unmodified npm libraries under virtual time, and finds a race that sends a duplicate email.
 */
import { createHash } from "node:crypto";
import { moduleUrl } from "../src/mod.ts";
import { everySeed, SeedFailedError, stragglers } from "../src/testing.ts";
import type { TestWorld } from "../src/testing.ts";

const MAILER = moduleUrl("./libraries/mailer.ts", import.meta.url);
/** A hash of every event, ID and date in all runs. It is the same on every runtime. */
const all = createHash("sha256");

/** A user clicks twice at once, and a third time after a minute. */
const testDoubleClick = (careful: boolean) => async (world: TestWorld): Promise<void> => {
  // `uuid` keeps a timestamp and a counter in module state, so each run loads a fresh copy.
  const { mailer } = await world.load<typeof import("./libraries/mailer.ts")>(MAILER);
  const { ask } = await world.spawn(mailer, careful, { name: "mailer" });
  await Promise.all([ask.send("Ada"), ask.send("Ada")]);
  await world.advance(61_000);
  await ask.send("Ada");
  const sent = await ask.sent();
  all.update(sent.join());
  if (sent.length !== 2) {
    throw new Error(`${sent.length} emails were sent, expected 2. The first was ${sent[0]}`);
  }
};

const options = { latency: stragglers(), onTrace: (line: string) => void all.update(line) };
for (const careful of [false, true]) {
  try {
    await everySeed(50, testDoubleClick(careful), options);
    console.log("careful: exactly two emails in each of 50 seeds");
  } catch (error) {
    if (!(error instanceof SeedFailedError)) throw error;
    console.log(error.message);
  }
}
console.log(`Trace hash: ${all.digest("hex").slice(0, 16)}`);
