// Makes the platform answer the actors of test worlds from their world, in whatever module they ask; everybody else gets what they always got.
import { AsyncLocalStorage } from "node:async_hooks";
import { syncBuiltinESMExports } from "node:module";
import { excuse } from "../../runtime/core/platform.ts";
import { provideAmbient } from "../../runtime/simulation/ambient.ts";
import { bundle, inSources } from "./bundles.ts";
import { replaceChance } from "./chance.ts";
import { replaceRealWorld } from "./real_world.ts";
import { SURROUNDINGS } from "./replace.ts";
import { replaceTime } from "./time.ts";

/** Who hears of the histories that a test checks. */
const JUDGE = new AsyncLocalStorage<(answered: boolean) => void>();

/** What mocks replace, as it was when ours were last put in front. */
const mocked = (): readonly unknown[] => [
  Date,
  Date.now,
  setTimeout,
  setInterval,
  setImmediate,
  Math.random,
  performance.now,
];
let seen: readonly unknown[] = [];
let worlds = 0;

/** Mocks of a test are for everybody but actors. */
function renew(): void {
  if (mocked().every((fn, i) => fn === seen[i])) return;
  replaceTime();
  replaceChance();
  seen = mocked();
}

const isStray = (error: unknown): boolean => SURROUNDINGS.getStore()?.stray(error) === true;

/** Tells the search that a test runs in whether a history had an answer. Gives false where it runs in none. */
export function tellJudge(answered: boolean): boolean {
  const judge = JUDGE.getStore();
  judge?.(answered);
  return judge !== undefined;
}

/** Replaces the platform's functions at once, since modules that are loaded from now on may keep them. */
function install(): void {
  // Before Deno's runner of tests listens for such errors.
  const filter = excuse(isStray);
  renew();
  replaceRealWorld(inSources);
  syncBuiltinESMExports();
  provideAmbient({
    open() {
      worlds++;
      filter();
      return {
        [Symbol.dispose]() {
          // On Node 20 every `await` of the process is dearer while one is in use.
          if (--worlds === 0) { for (const storage of [SURROUNDINGS, JUDGE]) storage.disable(); }
        },
      };
    },
    within(surroundings, fn) {
      if (surroundings !== undefined) renew();
      return SURROUNDINGS.run(surroundings, fn);
    },
    bundle,
    inSources,
    judging: (on, test) => JUDGE.run(on, test),
  });
}

install();
