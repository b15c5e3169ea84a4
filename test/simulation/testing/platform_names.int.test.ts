import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { parse } from "yaml";
import { root } from "../../root.ts";
import { captureWarnings } from "./in_actor.ts";
import { listPlatformNames } from "./platform_names.ts";

const FILE = "test/simulation/testing/platform_names.yaml";

test("every global and every export of a built-in module is classified for the simulation", (t) => {
  // Some modules warn that they are experimental.
  captureWarnings(t);
  const classes = parse(readFileSync(join(root(), FILE), "utf8"));
  const unclassified = Object.entries(listPlatformNames()).flatMap(([owner, names]) => {
    const known = new Set(Object.values(classes[owner] ?? {}).join(" ").split(/\s+/));
    return names.filter((name) => !known.has(name)).map((name) => `${owner}.${name}`);
  });
  assert.deepEqual(
    unclassified,
    [],
    `These names are new: ${unclassified.join(", ")}. Simulate, await or report each one that ` +
      `has time, randomness or I/O in src/simulation/testing/virtual/, and add all to ${FILE}.`,
  );
});
