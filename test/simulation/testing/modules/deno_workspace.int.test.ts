import assert from "node:assert/strict";
import { test } from "node:test";
import { runInProject, troupeImports } from "../../../docs/deno_project.ts";
import { ON_DENO } from "../../../docs/troupe.ts";

test("world.load prefers a Deno workspace member's import to the root's", {
  skip: !ON_DENO && "only Deno has import maps",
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
