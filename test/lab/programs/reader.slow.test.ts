// The cases come from the schema of scenario files, so a new key is tested without an edit here.

import assert from "node:assert/strict";
import { test } from "node:test";
import { type Controls, parseScenario } from "../../../src/lab.ts";
import type { LinkArguments } from "../../../src/lab/programs/arguments.ts";
import { ProgramReader } from "../../../src/lab/programs/reader.ts";
import { findEntryMistakes } from "../../../src/lab/scenario/check_semantics.ts";
import { jsonSchema } from "../../../src/lab/scenario/file_schema.ts";
import { type ScenarioFile, toSchedule } from "../../../src/lab/scenario/mod.ts";
import { warningsIn } from "../../support/spelling.ts";

type Values = Record<string, unknown>;
type Part = "cluster" | "faults" | "work";

interface Node {
  readonly $ref?: string;
  readonly $defs?: Record<string, Node>;
  readonly type?: string | string[];
  readonly properties?: Record<string, Node>;
  readonly required?: string[];
  readonly items?: Node;
  readonly prefixItems?: Node[];
  readonly oneOf?: Node[];
  readonly anyOf?: Node[];
  readonly enum?: unknown[];
  readonly const?: unknown;
  readonly pattern?: string;
}

const SCHEMA: Node = jsonSchema();
const TRIGGER_KEYS = ["at", "when", "from", "until", "before", "nth"];
const TEXTS = ["20ms..30ms", "20ms", "1KiB..2KiB", "10%"];

/** The keys without which a fault or an action is a mistake. */
const EFFECTS: Record<string, Values> = {
  link: { loss: "10%" },
  clock: { skew: "20ms" },
  bandwidth: { up: 2 },
  resign: { who: "tracker" },
  limit: { uploads: 2 },
};

function resolve(node: Node): Node {
  return node.$ref === undefined ? node : resolve(SCHEMA.$defs![node.$ref.split("/").at(-1)!]!);
}

/** Returns a valid value, as text if possible. An object has only its required keys. */
function createSample(given: Node): unknown {
  const node = resolve(given);
  const { type, pattern, properties = {}, required = [], items, prefixItems } = node;
  const choices = (node.anyOf ?? node.oneOf)?.map(createSample);
  if (choices) return choices.find((one) => typeof one === "string") ?? choices[0];
  if (node.const !== undefined || node.enum) return node.const ?? node.enum![0];
  if (pattern) return TEXTS.find((text) => new RegExp(pattern).test(text)) ?? assert.fail(pattern);
  if (type === "array") return prefixItems?.map(createSample) ?? [createSample(items!)];
  if (type === "object") {
    return Object.fromEntries(required.map((key) => [key, createSample(properties[key]!)]));
  }
  return { boolean: true, number: 2, integer: 2, string: "2" }[[type!].flat()[0]!];
}

/** One key of the schema. `create` returns a valid entry to which it adds `keys` at that level. */
interface Case {
  readonly key: string;
  readonly sample: unknown;
  create(keys: Values): unknown;
}

function listCases(given: Node): Case[] {
  const node = resolve(given);
  if (node.oneOf) return node.oneOf.flatMap(listCases);
  if (node.items) {
    return listCases(node.items).map((one) => ({ ...one, create: (keys) => [one.create(keys)] }));
  }
  const base = createSample(node) as Values;
  const create = (keys: Values): Values => ({ ...base, ...EFFECTS[`${base?.["do"]}`], ...keys });
  return Object.entries(node.properties ?? {})
    .filter(([key]) => key !== "do" && !TRIGGER_KEYS.includes(key))
    .flatMap(([key, inner]) => [
      { key, sample: createSample(inner), create },
      ...listCases(inner).map((one) => ({
        ...one,
        create: (keys: Values) => create({ [key]: one.create(keys) }),
      })),
    ]);
}

function casesOf(part: Part): (Omit<Case, "create"> & { create(keys: Values): Values })[] {
  const node = resolve(SCHEMA.properties![part]!);
  return listCases(node.items ?? node) as never;
}

function toFile(part: Part, entry: Values): ScenarioFile {
  return { scenario: "s", [part]: part === "cluster" ? entry : [{ at: 0, ...entry }] };
}

/** Returns what a file with `entry` schedules, in the form that the reader returns. */
function readAsFile(part: Part, entry: Values): Values {
  const schedule = toSchedule(toFile(part, entry));
  if (part === "cluster") return { cluster: schedule.cluster, work: schedule.work };
  const { id, when: _when, ...rest } = schedule[part][0]!;
  const who = "count" in entry || "arrivals" in entry ? "all" : "one";
  return { ...(part === "work" && { who }), ...rest, ...("id" in entry && { id }) };
}

function readAsProgram(part: Part, { do: word, ...keys }: Values): Values {
  const reader = new ProgramReader();
  if (part === "cluster") return reader.readCluster(keys);
  return part === "work" ? reader.readWork(`${word}`, keys) : reader.readFault(`${word}`, keys);
}

for (const part of ["cluster", "faults", "work"] as const) {
  test(`a program reads every key of ${part} as a file does, also in a schedule's form`, () => {
    assert.ok(casesOf(part).length > 20);
    for (const { key, sample, create } of casesOf(part)) {
      const entry = create({ [key]: sample });
      const file = { until: Infinity, ...toFile(part, entry) };
      if (findEntryMistakes(file).some(({ harmless }) => !harmless)) {
        assert.throws(() => readAsProgram(part, entry), JSON.stringify(entry));
        continue;
      }
      const read = readAsFile(part, entry);
      assert.deepEqual(readAsProgram(part, entry), read, JSON.stringify(entry));

      const { cluster, verb, work, with: details, ...common } = read;
      const again = part === "cluster"
        ? readAsProgram(part, cluster as Values)["cluster"]
        : readAsProgram(part, { do: verb ?? work, ...common, ...details as Values });
      assert.deepEqual(again, cluster ?? read, JSON.stringify(read));
    }
  });

  test(`a program gets a file's error for an unreadable value of every key of ${part}`, async () => {
    // Validating a file is slow, and the keys of `mix` are those of the faults.
    const cases = new Map(casesOf(part).reverse().map((one) => [one.key, one]));
    for (const [key, { create }] of cases) {
      const entry = create({ [key]: -Infinity });
      const text = JSON.stringify(toFile(part, entry)).replace("null", "-.inf");
      const ofFile = await parseScenario(text).then(
        () => "",
        ({ problems }) => problems[0].message,
      );
      const wording = ofFile.replace(/^(cluster|\w+\[0\])\./, "");
      assert.ok(wording.includes(key), text);
      assert.throws(() => readAsProgram(part, entry), ({ message }) => message.endsWith(wording));
    }
  });

  test(`a program gets a suggestion for every misspelled key of ${part}`, () => {
    const cases = new Map(casesOf(part).reverse().map((one) => [one.key, one]));
    for (const [key, { sample, create }] of cases) {
      const typo = key + key.at(-1);
      assert.throws(
        () => readAsProgram(part, create({ [typo]: sample })),
        new RegExp(`"${typo}" - did you mean "${key}"`),
      );
    }
  });
}

test("a program cannot pass a trigger or a run's own option", () => {
  for (const key of TRIGGER_KEYS) {
    for (const [part, word] of [["faults", "crash"], ["work", "refresh"]] as const) {
      assert.throws(() => readAsProgram(part, { do: word, [key]: "1s" }), /at once, so it has no/);
    }
  }
  assert.throws(() => readAsProgram("cluster", { seed: 1 }), /has no "seed"/);
});

test("a program keeps the values that a file cannot express", async () => {
  const cluster = {
    timers: { timeoutMax: 900 },
    supervisor: { backoff: { min: 10, max: 20 } },
    latency: { min: 1e-7, max: 1 },
    files: { perPeer: 1, size: { min: 0.5, max: 100 } },
    limits: { upBytesPerSecond: Infinity, uploads: Infinity },
    watch: false,
  };
  const warnings = await warningsIn(() => {
    assert.deepEqual(readAsProgram("cluster", cluster), { cluster, work: [] });
    for (const [word, keys] of [["addFile", { size: 1_000 / 3 }], ["limit", { up: Infinity }]]) {
      assert.deepEqual(readAsProgram("work", { do: word, ...keys as Values })["with"], keys);
    }
    const idle = readAsProgram("faults", { do: "disk", with: { full: false } });
    assert.deepEqual(idle["with"], { slow: 0 });
    for (const holders of [0, 5 / 2]) {
      const files = { perPeer: 1, size: 1, holders };
      assert.deepEqual(readAsProgram("cluster", { files })["cluster"], { files });
    }
    const mix = [{ verb: "crash", weight: 0 }, { verb: "pause", weight: 1 }];
    assert.deepEqual(readAsProgram("faults", { do: "nemesis", with: { mix } })["with"], { mix });
    assert.equal(readAsProgram("faults", { do: "pause", for: Infinity })["for"], Infinity);
  });
  assert.deepEqual(warnings, []);
});

test("the types of c.start() and c.link() accept the keys of a file", () => {
  const ofFile: NonNullable<ScenarioFile["cluster"]> = {};
  const _start: Parameters<Controls["start"]>[0] = ofFile;
  const link: Omit<Required<LinkArguments>, "duplication" | "reordering" | "blocked" | "held"> = {
    ...{ id: "a", for: "1s..2s", both: true, only: "vote", delay: "1ms", jitter: "1ms" },
    ...{ loss: "1%", duplicate: "1%", reorder: "1%", block: true, hold: true, ordered: true },
  };
  const keys = casesOf("faults").filter(({ create }) => create({})["do"] === "link");
  assert.deepEqual(keys.map(({ key }) => key).sort(), [...Object.keys(link), "to", "who"].sort());
});
