import type { ActorSystem, NameRef, ProtocolOf } from "../../src/actor.ts";
import { actor, createSystem, keyed, supervisor } from "../../src/actor.ts";
import { compare, runRounds, timed } from "../harness/rounds.ts";
import type { Section } from "../harness/section.ts";

const ROUNDS = 5;
const FEW = 100;
const MANY = 100_000;
const ASKS = 20_000;
/** A prime step, so that consecutive asks go to keys that are far apart in memory. */
const STRIDE = 7_919;

const echo = actor(() => ({ say: (n: number) => n }));
type Echo = NameRef<ProtocolOf<typeof echo>>;

/** Measures how the cost of a call to a key depends on the number of active keys. */
export const keys: Section = {
  name: "keyed",
  title: "an actor for each key",
  async run() {
    await using few = await startKeys(FEW);
    await using many = await startKeys(MANY);
    await few.spawn(echo, undefined, { name: "named" });
    const results = await runRounds(ROUNDS, {
      named: asking(() => few.registry.via("named")),
      few: asking((n) => few.registry.via(`echo/${n % FEW}`)),
      many: asking((n) => many.registry.via(`echo/${n * STRIDE % MANY}`)),
    });
    return {
      rows: [
        {
          name: "ask to one of 100,000 active keys",
          unit: "µs",
          aim: "<= 3",
          ...compare(results, "many", "few", "one of 100"),
        },
        {
          name: "ask to one of 100 active keys",
          unit: "µs",
          ...compare(results, "few", "named", "a named actor"),
        },
      ],
    };
  },
};

async function startKeys(count: number): Promise<ActorSystem> {
  const root = supervisor({}, [keyed({ name: "echo", start: echo, idleTimeout: 3_600_000 })]);
  const system = await createSystem({ root });
  for (let first = 0; first < count; first += FEW) {
    const refs = Array.from(
      { length: FEW },
      (_, i): Echo => system.registry.via(`echo/${first + i}`),
    );
    await Promise.all(refs.map(({ ask }) => ask.say(0)));
  }
  return system;
}

/** Returns a measurement of the microseconds per ask. `target` selects the receiver of ask `n`. */
function asking(target: (n: number) => Echo): () => Promise<number> {
  let n = 0;
  return async () => {
    const ms = await timed(async () => {
      for (const end = n + ASKS; n < end; n++) await target(n).ask.say(n);
    });
    return ms * 1_000 / ASKS;
  };
}
