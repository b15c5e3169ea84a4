// Random calls to a supervised actor that crashes, and the rules that their outcome must obey.

import assert from "node:assert/strict";
import { child, keyedRandom, supervisor } from "../../../src/actor.ts";
import { createLog, DAMAGE, METHODS, readLog, sendAll } from "./actors.ts";

export const NAME = "chat.server";
const PLACEMENTS = ["local", "thread", { pool: "shared" }];

export class Trial {
  readonly log = createLog();
  readonly messages = [];
  readonly deadLetters = [];
  readonly #random;

  constructor(seed) {
    this.#random = keyedRandom(`delivery ${seed}`);
  }

  pick(list) {
    return list[this.#random.below(list.length)];
  }

  chance(probability) {
    return this.#random.next() < probability;
  }

  pickArgs() {
    return { log: this.log, initMs: this.pick([0, 2]), cleanupMs: this.pick([0, 0, 3]) };
  }

  superviseReceiver(start, placements = PLACEMENTS) {
    const args = this.pickArgs();
    const options = {
      placement: this.pick(placements),
      ...this.pick([{}, { backoff: { min: 5, max: 10 } }]),
    };
    return supervisor({ intensity: 1_000 }, [
      child({ id: NAME, name: NAME, start, args, ...options }),
    ]);
  }

  superviseSender(start, placements = PLACEMENTS) {
    return child({ id: "sender", name: "sender", start, placement: this.pick(placements) });
  }

  watch(system) {
    system.on("deadletter", ({ data }) => void this.deadLetters.push(data));
  }

  /**
   * Sends all messages in bursts, from the test and from "sender". Awaits `between` after each.
   *
   * @param options `job` is the definition of further senders, each of which ends its thread.
   * `owner` is the name whose ref the messages carry. If that is not `name`, all calls are by name.
   * `isDirect` is false if a call may cross threads on its way to a receiver in the same thread.
   */
  async send(
    system,
    between,
    { name = NAME, owner = name, job, isDirect = true, carriesRefs = true } = {},
  ) {
    const { registry } = system;
    const [ends, asks, refs] = [[0.03, 0.1, 0.3], [0, 0.3], owner === name ? [0, 0.3] : [0]]
      .map((list) => this.pick(list));
    let ref = await registry.waitFor(owner);
    while (this.messages.length < METHODS.length) {
      const first = this.messages.length;
      const from = this.pick(["test", "sender", ...job ? [`job ${first}`, `job ${first}`] : []]);
      const length = Math.min(this.pick([1, 2, 4, 8]), METHODS.length - first);
      const burst = Array.from({ length }, (_, i) => {
        const kind = this.chance(asks) ? "ask" : "tell";
        const via = this.chance(refs) ? "ref" : "name";
        const end = this.chance(ends) ? this.pick(["throw", "throw", "stop"]) : undefined;
        const hasBuffer = kind === "tell" && this.chance(0.15);
        const [hasRef, ms] = [carriesRefs && this.chance(0.3), this.pick([0, 0, 1, 5])];
        return { number: first + i, from, kind, via, end, hasBuffer, hasRef, ms };
      });
      this.messages.push(...burst);
      if (from === "test") sendAll(registry, ref, name, burst, isDirect ? "main" : undefined);
      else if (from !== "sender") await this.#runJob(system, job, [ref, name, burst]);
      else await registry.via("sender").with({ timeout: 60_000 }).ask.send(ref, name, burst);
      await between();
      if (this.chance(0.3)) ref = await registry.whereis(owner) ?? ref;
    }
  }

  async #runJob(system, job, args) {
    const ref = await system.spawn(job, undefined, { placement: "thread" });
    const end = this.pick(["stop", "throw", "exit"]);
    const plan = { knowsOwner: this.chance(0.7), waitMs: this.pick([0, 0, 1, 8]), end };
    await ref.with({ timeout: 60_000 }).ask.run(...args, plan).catch(() => {});
  }

  /**
   * @param mayLose whether a kill or a shutdown may have cost a tell by name
   * @param hasKills whether a tell may be `lost`, although no other dead letter is allowed
   * @param uncounted the number of tells that may be neither in the log nor in a dead letter
   */
  check({ mayLose = false, hasKills = false, uncounted = 0 } = {}) {
    const handled = readLog(this.log);
    assert.ok(!handled.includes(DAMAGE.arguments), "the arguments of a message were damaged");
    assert.ok(!handled.includes(DAMAGE.context), "a message ran in the wrong async context");
    assert.equal(new Set(handled).size, handled.length, "a message ran twice");
    const latest = new Map();
    for (const number of handled) {
      const { from, via } = this.messages[number];
      const stream = `${from} by ${via}`;
      assert.ok(!(latest.get(stream) > number), `${latest.get(stream)} overtook ${number}`);
      latest.set(stream, number);
    }
    const vanished = [];
    for (const { number, from, kind, via, hasBuffer } of this.messages) {
      if (kind === "ask") continue;
      const letters = this.deadLetters.filter(({ method }) => method === METHODS[number]);
      const certain = letters.filter(({ why }) => why !== "lost");
      const runs = Number(handled.includes(number));
      const tell = `${JSON.stringify(this.messages[number])} with ${JSON.stringify(letters)}`;
      assert.ok(runs + certain.length <= 1, `${tell} was counted twice`);
      if (runs + letters.length === 0) vanished.push(number);
      // A buffer on its way to a thread that exits cannot come back.
      const isLost = (hasBuffer || hasKills) && letters[0]?.why === "lost";
      // The tells of an exiting sender do not wait for their first receiver.
      const isUnsent = from.startsWith("job") && letters[0]?.to.startsWith("nowhere/");
      const isExcused = mayLose || via === "ref" || isLost || isUnsent;
      assert.ok(runs === 1 || isExcused, `${tell} did not reach the successor`);
    }
    assert.ok(vanished.length <= uncounted, `${vanished} vanished`);
  }
}

export async function forSeeds(count, run) {
  for (let seed = 1; seed <= count; seed++) {
    await run(new Trial(seed), seed).catch((cause) => {
      throw new Error(`Seed ${seed} failed: ${cause.message}`, { cause });
    });
  }
}
