import assert from "node:assert/strict";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { runInProject, troupeImports } from "../../docs/deno_project.ts";
import { ON_DENO, ROOT } from "../../docs/troupe.ts";

test("a scenario that cannot import a dependency of its Deno project names the option that helps", {
  skip: !ON_DENO && "only Deno has import maps",
}, async () => {
  const command = fileURLToPath(new URL("src/cli/main.ts", ROOT));
  const run = (...flags: string[]) =>
    runInProject(
      ["run", "-A", ...flags, command, "run", "x.yaml"],
      {
        "greeting.js": "export {};",
        "x.yaml": "scenario: a\nsystem: ./system.js\nuntil: 10ms",
        "system.js": `import "greeting"; import { supervisor } from "troupe";
        export const root = supervisor({}, []);`,
      },
      { ...troupeImports(), greeting: "./greeting.js" },
    );
  await assert.rejects(run(), { stderr: /--config deno\.json" with the same/ });
  await run("--config", "deno.json");
});
