import assert from "node:assert/strict";
import { test } from "node:test";
import { suggestFileName } from "../../../src/cli/console/suggest_file_name.ts";

test("get suggests a similar file or folder for an unknown name", () => {
  const names = ["music/a.mp3", "recipes/soup/pea.txt", "taxes/tax 2025.txt", "notes.txt"];
  const cases = [
    ["music", "music/"],
    ["recipe/", "recipes/"],
    ["soup", "recipes/soup/"],
    ["tax 2025.txt", "taxes/tax 2025.txt"],
    ["note.txt", "notes.txt"],
    ["nothing.txt", undefined],
    ["quite another thing", undefined],
  ] as const;
  for (const [typed, meant] of cases) assert.equal(suggestFileName(typed, names), meant, typed);
});
