import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { InvalidOptionError, keyedRandom } from "../../src/actors/mod.ts";
import { Draws } from "../../src/simulation/draws.ts";
import { EventHeap } from "../../src/actors/util/heap.ts";
import {
  constant,
  empirical,
  exponential,
  ln,
  uniform,
} from "../../src/simulation/network/latency.ts";
import {
  cleanRules,
  type LinkRules,
  mergeLinkRules,
  SimulatedLink,
} from "../../src/simulation/network/link.ts";
import { Network } from "../../src/simulation/network/network.ts";

describe("EventHeap", () => {
  it("pops entries by time, and equal times in insertion order", () => {
    const random = keyedRandom(1);
    const heap = new EventHeap<number>();
    const expected: { at: number; item: number }[] = [];
    for (let item = 0; item < 2_000; item++) {
      const at = random.below(100);
      heap.push(at, item);
      expected.push({ at, item });
    }
    expected.sort((a, b) => a.at - b.at || a.item - b.item);
    for (const { at, item } of expected) {
      assert.equal(heap.next, at);
      assert.equal(heap.peek(), item);
      assert.equal(heap.pop(), item);
      assert.equal(heap.at, at);
    }
    assert.equal(heap.pop(), undefined);
    assert.equal(heap.next, Infinity);
  });

  it("stays ordered when pushes and pops alternate", () => {
    const random = keyedRandom(2);
    const heap = new EventHeap<number>();
    let now = 0;
    for (let i = 0; i < 5_000; i++) {
      heap.push(now + random.below(50), i);
      if (random.below(3) > 0) continue;
      heap.pop();
      assert.ok(heap.at >= now);
      now = heap.at;
    }
  });
});

describe("counter-based random numbers", () => {
  it("depend only on the key, counter and purpose", () => {
    const a = new Draws("1/a");
    const b = new Draws("1/a");
    for (let i = 0; i < 100; i++) a.at(i, 1);
    assert.equal(a.at(7, 0), b.at(7, 0));
    assert.notEqual(a.at(7, 0), a.at(7, 1));
    assert.notEqual(a.at(7, 0), a.at(8, 0));
    assert.notEqual(a.at(7, 0), new Draws("1/b").at(7, 0));
  });

  it("are uniform, and independent between purposes", () => {
    const draws = new Draws("spread");
    const cells = new Array<number>(100).fill(0);
    const n = 100_000;
    for (let i = 0; i < n; i++) {
      const cell = Math.floor(draws.at(i, 0) * 10) * 10 + Math.floor(draws.at(i, 1) * 10);
      cells[cell]!++;
    }
    const chi = cells.reduce((sum, count) => sum + (count - n / 100) ** 2 / (n / 100), 0);
    // 99 degrees of freedom: above 160 once in ten thousand.
    assert.ok(chi < 160, `chi squared is ${chi}`);
  });
});

describe("latency distributions", () => {
  const mean = (latency: (u: number) => number): number => {
    const draws = new Draws("mean");
    let sum = 0;
    for (let i = 0; i < 20_000; i++) sum += latency(draws.at(i, 0));
    return sum / 20_000;
  };

  it("have the documented means", () => {
    assert.equal(mean(constant(3)), 3);
    assert.ok(Math.abs(mean(uniform(2, 4)) - 3) < 0.05);
    assert.ok(Math.abs(mean(exponential(3, 1)) - 4) < 0.1);
    assert.ok(Math.abs(mean(empirical([4, 1, 2])) - 2.25) < 0.05);
  });

  it("stay within the range of the empirical samples", () => {
    const latency = empirical([5, 1]);
    assert.equal(latency(0), 1);
    assert.equal(latency(0.5), 3);
    assert.ok(latency(1 - 2 ** -53) <= 5);
    assert.equal(empirical([7])(0.99), 7);
  });

  it("reject negative, non-finite and empty parameters", () => {
    assert.throws(() => constant(-1), InvalidOptionError);
    assert.throws(() => uniform(3, 2), InvalidOptionError);
    assert.throws(() => exponential(NaN), InvalidOptionError);
    assert.throws(() => empirical([]), InvalidOptionError);
    assert.throws(() => empirical([1, Infinity]), InvalidOptionError);
  });

  it("use a logarithm that is accurate and identical on every engine", () => {
    for (const x of [1e-300, 1e-9, 0.1, 0.75, 1, 1.4999, 1.5, 2, 10, 1e300]) {
      const error = Math.abs(ln(x) - Math.log(x));
      assert.ok(error <= 1e-15 * Math.max(1, Math.abs(Math.log(x))), `ln ${x} is off by ${error}`);
    }
    // Pinned bit by bit: another value on some engine would make runs differ there.
    assert.equal(ln(0.1), -2.3025850929940455);
    assert.equal(ln(3), 1.0986122886681096);
  });
});

/** A link whose arrivals are recorded as `message@time`. */
function recorded(rules: LinkRules): { link: SimulatedLink<string>; arrivals: string[] } {
  const arrivals: { at: number; text: string }[] = [];
  const link = new SimulatedLink<string>("seed", rules, (at, message, copy) => {
    arrivals.push({ at, text: copy ? `${message}'` : message });
  });
  return {
    link,
    get arrivals() {
      return [...arrivals].sort((a, b) => a.at - b.at).map(({ text }) => text);
    },
  };
}

describe("SimulatedLink", () => {
  const clean = cleanRules(uniform(0, 10));
  const names = Array.from({ length: 200 }, (_, i) => `${i}`);

  it("preserves message order despite random delays", () => {
    const seen = recorded(clean);
    names.forEach((name, i) => seen.link.send(i, name));
    assert.deepEqual(seen.arrivals, names);
  });

  it("drops, duplicates and reorders the configured fraction of messages", () => {
    const lossy = recorded({ ...clean, loss: 0.25 });
    const kept = names.filter((name, i) => lossy.link.send(i, name));
    assert.ok(kept.length > 120 && kept.length < 180, `${kept.length} of 200`);
    assert.deepEqual(lossy.arrivals, kept);
    const doubling = recorded({ ...clean, duplication: 0.25 });
    names.forEach((name, i) => doubling.link.send(i, name));
    const copies = doubling.arrivals.filter((name) => name.endsWith("'")).length;
    assert.ok(copies > 20 && copies < 80, `${copies} of 200`);
    const shuffling = recorded({ ...clean, reordering: 0.5 });
    names.forEach((name, i) => shuffling.link.send(i, name));
    assert.notDeepEqual(shuffling.arrivals, names);
    assert.deepEqual([...shuffling.arrivals].sort(), [...names].sort());
  });

  it("never drops a reliable message, and holds it while the link is blocked", () => {
    const seen = recorded({ ...clean, loss: 1, duplication: 1, reordering: 1 });
    seen.link.send(0, "a", "reliable");
    seen.link.change({ ...clean, blocked: true }, 1);
    assert.equal(seen.link.send(1, "lost"), false);
    assert.equal(seen.link.send(1, "b", "reliable"), true);
    assert.deepEqual(seen.arrivals, ["a"]);
    seen.link.change(clean, 50);
    assert.deepEqual(seen.arrivals, ["a", "b"]);
  });

  it("holds messages back and releases them in order", () => {
    const seen = recorded({ ...clean, held: true });
    names.forEach((name, i) => seen.link.send(i, name));
    assert.equal(seen.link.waiting, 200);
    seen.link.change(clean, 1_000);
    assert.deepEqual(seen.arrivals, names);
    assert.equal(seen.link.waiting, 0);
  });

  it("gives later messages the same latencies with or without an earlier fault", () => {
    const without: Record<string, number> = {};
    const plain = new SimulatedLink<string>("k", clean, (at, name) => (without[name] = at));
    const withFault: Record<string, number> = {};
    const faulty = new SimulatedLink<string>("k", clean, (at, name) => (withFault[name] = at));
    names.forEach((name, i) => {
      if (i === 50) faulty.change({ ...clean, loss: 0.5, duplication: 0.5 }, i * 100);
      if (i === 60) faulty.change(clean, i * 100);
      plain.send(i * 100, name);
      faulty.send(i * 100, name);
    });
    for (const name of names.slice(60)) assert.equal(withFault[name], without[name]);
  });

  it("rejects invalid rules", () => {
    assert.throws(() => mergeLinkRules(clean, { loss: 1.1 }), InvalidOptionError);
    assert.throws(() => mergeLinkRules(clean, { reordering: NaN }), InvalidOptionError);
    for (const senseless of [{ latency: 5 }, { blocked: "no" }] as never[]) {
      assert.throws(() => mergeLinkRules(clean, senseless), InvalidOptionError);
    }
  });
});

describe("Network", () => {
  const rules = cleanRules(constant(1));
  function seen(): { network: Network<string>; arrived: string[] } {
    const arrived: string[] = [];
    const network = new Network<string>("1", rules, (from, to, _at, message) => {
      arrived.push(`${from}>${to} ${message}`);
    });
    return { network, arrived };
  }
  const post = (network: Network<string>, from: string, to: string): void =>
    void network.link(from, to).send(0, "m");

  it("blocks existing and new links, and heals", () => {
    const { network, arrived } = seen();
    post(network, "a", "c");
    network.change("a", "c", { blocked: true }, 0);
    network.change("c", "b", { blocked: true }, 0);
    for (const [from, to] of [["a", "b"], ["a", "c"], ["c", "b"]] as const) post(network, from, to);
    assert.deepEqual(arrived, ["a>c m", "a>b m"]);
    network.heal(0);
    post(network, "c", "b");
    assert.equal(arrived.at(-1), "c>b m");
  });

  it("blocks one direction with a wildcard, including links that do not exist yet", () => {
    const { network, arrived } = seen();
    network.change("*", "b", { blocked: true }, 0);
    network.change("a", "b", { blocked: false }, 0);
    for (const from of ["a", "c"]) post(network, from, "b");
    post(network, "b", "c");
    assert.deepEqual(arrived, ["a>b m", "b>c m"]);
  });

  it("uses independent random numbers for each direction", () => {
    const at: Record<string, number> = {};
    const network = new Network<string>(
      "1",
      cleanRules(uniform(0, 1)),
      (from, to, time) => (at[`${from}${to}`] = time),
    );
    for (const [from, to] of [["a", "b"], ["b", "a"], ["a", "c"]] as const) {
      post(network, from, to);
    }
    assert.equal(new Set(Object.values(at)).size, 3);
  });
});
