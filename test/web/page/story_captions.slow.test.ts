import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import process from "node:process";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { assertCaptionsHold, CLAIMS, simulate } from "./caption_claims.ts";

const SEEDS = Number(process.env["TROUPE_SEEDS"] ?? 3);

let root = dirname(fileURLToPath(import.meta.url));
while (!existsSync(join(root, "package.json"))) root = dirname(root);

test(`the captions of every story are true with seeds 1 to ${SEEDS}`, async (t) => {
  const applied = new Set<string>();
  for (const folder of ["experiments", "outages"].map((name) => join(root, "examples", name))) {
    for (const name of readdirSync(folder).filter((name) => name.endsWith(".yaml"))) {
      await t.test(name, async () => {
        const text = readFileSync(join(folder, name), "utf8");
        for (const without of /^without:/m.test(text) ? [true, false] : [false]) {
          for (let seed = 1; seed <= SEEDS; seed++) {
            const label = `seed ${seed}${without ? ", without the rule" : ""}`;
            const run = await simulate({ text, seed: String(seed), without });
            for (const claim of assertCaptionsHold(run, label)) applied.add(claim);
            const { notes } = run.run;
            if (seed === 1) assert.ok(notes, "the story's own seed shows its notes");
            assert.deepEqual(
              run.history.notes.map(({ say }) => say),
              notes?.map(({ say }) => say) ?? [],
              label,
            );
          }
        }
      });
    }
  }
  // A reworded caption must not escape its check.
  assert.deepEqual(Object.keys(CLAIMS).filter((claim) => !applied.has(claim)), []);
});
