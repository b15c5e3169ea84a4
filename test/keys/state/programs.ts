// Random programs for a durable key, and a model made of plain `Map`s.

import * as fc from "fast-check";

const id = fc.constantFrom<string | number>(
  ...[-Number.MAX_SAFE_INTEGER, -1, 0, 2, 10, Number.MAX_SAFE_INTEGER],
  ...["", "2", "a", "a\0", "ab", "\x80", "\u0800", "\ud800", "\uffff", "\u{10000}"],
);
const json = fc.oneof(fc.nat(99), fc.constantFrom(null, false, "", { list: ["é\0"] }));
const name = fc.constantFrom("x", "x", "y\\");
const range = fc.record(
  {
    prefix: fc.constantFrom("", "a"),
    after: id,
    before: id,
    reverse: fc.boolean(),
    limit: fc.nat(3),
  },
  { requiredKeys: [] },
);

const step = (weight: number, kind: string, ...args: fc.Arbitrary<unknown>[]) => (
  { weight, arbitrary: fc.tuple(fc.constant(kind), ...args) }
);
const program = fc.array(
  fc.oneof(
    step(24, "set", name, id, fc.oneof(json, fc.uint8Array({ maxLength: 2 }))),
    step(10, "delete", name, id),
    step(8, "get", name, id),
    step(8, "list", name, range),
    step(6, "list", name, fc.record({ reverse: fc.boolean(), limit: fc.nat(4) })),
    step(1, "clear", name),
    step(1, "clearAll"),
    step(5, "assign", json),
    step(3, "alarm", fc.constantFrom(null, 7e15, 8e15)),
    step(5, "read"),
    step(2, "refuse"),
    step(1, "throw"),
    step(1, "stop"),
  ),
  { maxLength: 8 },
);

// deno-lint-ignore no-explicit-any
export type Program = any[][];

export const READ_ALL: Program = [["read"], ["list", "x", {}], ["list", "y\\", {}]];

export const samplePrograms = (seed: number, numRuns: number): Promise<Program[]> =>
  fc.sample(program, { seed, numRuns, unbiased: true });

function isBelow(a: string | number, b: string | number) {
  if (typeof a !== typeof b) return typeof a === "number";
  const points = (text: string) => [...text].map((c) => 1e7 + c.codePointAt(0)!).join("");
  return typeof a === "number" ? a < (b as number) : points(a) < points(b as string);
}

const empty = () => ({
  value: "initial",
  alarm: null,
  maps: { "x": new Map(), "y\\": new Map() } as Record<string, Map<string | number, unknown>>,
});

/** Returns each program's result, or the code of its error. */
export function predict(programs: Program[]) {
  let key = empty();
  return programs.map((program) => {
    const [before, seen] = [structuredClone(key), [] as unknown[]];
    for (const [kind, first, second, third] of program) {
      if (kind === "set") key.maps[first].set(second, third);
      if (kind === "delete") key.maps[first].delete(second);
      if (kind === "get") seen.push(key.maps[first].get(second));
      if (kind === "list") {
        const { prefix, after, before, reverse, limit } = second;
        const found = [...key.maps[first]].filter(([id]) =>
          (prefix === undefined || typeof id === "string" && id.startsWith(prefix)) &&
          (after === undefined || isBelow(after, id)) &&
          (before === undefined || isBelow(id, before))
        ).sort(([a], [b]) => isBelow(a, b) ? -1 : 1);
        seen.push((reverse ? found.reverse() : found).slice(0, limit));
      }
      if (kind === "clear") key.maps[first].clear();
      if (kind === "clearAll") key = empty();
      if (kind === "assign") key.value = first;
      if (kind === "alarm") key.alarm = first;
      if (kind === "read") seen.push([key.value, key.alarm]);
      if (kind === "stop") return "noproc";
      if (kind !== "refuse" && kind !== "throw") continue;
      key = before;
      return kind === "refuse" ? "refused" : "bug";
    }
    return seen;
  });
}
