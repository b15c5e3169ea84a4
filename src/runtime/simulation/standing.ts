import process from "node:process";
import timers from "node:timers";
import { TimeStandsError } from "./errors.ts";

/** As they are now: a test may mock them. */
const { clearInterval, setInterval } = timers;

/** Real milliseconds between two looks at a test. */
const LOOK_MS = 500;

/** Tests under way, each with what ends it when nothing else can. */
const underWay = new Set<() => void>();

/**
 * `work`, the test with `seed`, unless nothing is left in this process that could bring it to an end. Runners of tests find that out first and
 * do not know why, or keep the process busy for ever; so a test that has not let time pass for a while is told of on stderr.
 *
 * @param awaited whether the test waits for its world
 * @throws TimeStandsError
 */
export async function unlessTimeStands(
  work: Promise<void>,
  seed: number,
  awaited: () => boolean,
): Promise<void> {
  let looks = 0;
  const looking = setInterval(() => {
    looks = awaited() ? 0 : looks + 1;
    if (looks < 2) return;
    clearInterval(looking);
    console.error(`Seed ${seed}: ${new TimeStandsError().message}`);
  }, LOOK_MS);
  let stands = (): void => {};
  const standing = new Promise<never>((_resolve, reject) => {
    stands = () => reject(new TimeStandsError());
  });
  if (underWay.size === 0) process.prependListener("beforeExit", endAll);
  underWay.add(stands);
  try {
    await Promise.race([work, standing]);
  } finally {
    clearInterval(looking);
    underWay.delete(stands);
    if (underWay.size === 0) process.off("beforeExit", endAll);
  }
}

function endAll(): void {
  for (const stands of underWay) stands();
}
