import assert from "node:assert/strict";
import { runInProject, troupeImports } from "../docs/deno_project.ts";
import { ON_DENO } from "../docs/troupe.ts";
import { knownIssue } from "../support/known_issue.ts";

knownIssue("`world.load` prefers the root's import to a Deno workspace member's", {
  failsWith: /world.load imported root/,
  skip: !ON_DENO && "only Deno has this defect",
}, async () => {
  const { stdout } = await runInProject(["run", "-A", "shop/main.js"], {
    "deno.json": JSON.stringify({
      workspace: ["./shop"],
      imports: { ...troupeImports(), settings: "./settings.js" },
    }),
    "settings.js": 'export const owner = "root";',
    "shop/deno.json": JSON.stringify({ imports: { settings: "./settings.js" } }),
    "shop/settings.js": 'export const owner = "member";',
    "shop/all.js": 'export { owner } from "settings";',
    "shop/main.js": `
      import { simulate } from "troupe/testing";
      import { owner } from "./all.js";
      await using world = await simulate({ seed: 1 });
      console.log(owner, (await world.load(new URL("./all.js", import.meta.url))).owner);`,
  });
  const [imported, loaded] = stdout.trim().split(" ");
  assert.equal(imported, "member");
  assert.equal(loaded, imported, `world.load imported ${loaded}`);
});
