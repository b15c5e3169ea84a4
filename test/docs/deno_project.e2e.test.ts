import assert from "node:assert/strict";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { createServer } from "node:http";
import { describe, it } from "node:test";
import { runInProject, troupeImports } from "./deno_project.ts";
import { ON_DENO, ROOT } from "./troupe.ts";

async function serveClone() {
  const server = createServer((request, response) => {
    readFile(new URL(`.${request.url}`, ROOT)).then(
      (content) => response.end(content),
      () => response.writeHead(404).end(),
    );
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return {
    url: `http://127.0.0.1:${server.address().port}`,
    [Symbol.dispose]: () => server.close(),
  };
}

const ECHO = `
  import { actor } from "troupe/actor";
  export default actor(() => ({ echo: (text) => text }));`;

const ASK_A_THREAD = `
  const echo = fromModule(new URL("./echo.js", import.meta.url));
  const ref = await system.spawn(echo, undefined, { placement: "thread" });
  console.log(await ref.ask.echo("hello"));`;

describe(
  "a Deno project with default compiler options",
  { skip: !ON_DENO && "it needs Deno" },
  () => {
    it("type-checks all four entry points", async () => {
      const names = Object.keys(troupeImports());
      assert.equal(names.length, 4);
      const code = names.map((name) => `import "${name}";`).join("\n");
      const { stderr } = await runInProject(["check", "main.ts"], { "main.ts": code });
      assert.match(stderr, /Check .*main\.ts/);
      assert.doesNotMatch(stderr, /package\.json/);
    });

    it("passes the leak sanitizers, also if one system outlives another", async () => {
      const { stdout } = await runInProject(["test", "-A", "--no-check"], {
        "echo.js": ECHO,
        "leaks.test.js": `
        import { createSystem, fromModule } from "troupe/actor";
        for (const name of ["first", "second"]) {
          Deno.test(name, { sanitizeOps: true, sanitizeResources: true }, async () => {
            await using system = await createSystem();
            await (await createSystem()).shutdown();
            ${ASK_A_THREAD}
          });
        }`,
      });
      assert.match(stdout, /2 passed \| 0 failed/);
    });

    it("runs SQLite keys with the documented permissions", async () => {
      const page = await readFile(new URL("docs/how-to/run_under_deno.md", ROOT), "utf8");
      const [, args] = /^deno (run .* service\.ts)$/m.exec(page);
      const { stdout } = await runInProject(args.split(" "), {
        "data/.keep": "",
        "service.ts": `
        import { actor, createSystem, keyed, sqliteStorage, supervisor } from "troupe/actor";
        const note = actor(async (ctx) => {
          const state = await ctx.state("");
          return { write: (text) => state.value = text };
        });
        const notes = keyed({ name: "note", start: note, storage: sqliteStorage("data/notes.db") });
        await using system = await createSystem({ root: supervisor({}, [notes]) });
        console.log(await system.registry.via(notes, "today").ask.write("saved"));`,
      });
      assert.equal(stdout, "saved\n");
    });

    it("loads fresh copies of mapped modules, and warns of a module without a file", async () => {
      const { stdout, stderr } = await runInProject(["run", "-A", "main.js"], {
        "local.js": "export const list = [];",
        "all.js": `
        export { list } from "local";
        export { v7 } from "ids";
        export { shared } from "remote";`,
        "main.js": `
        import { simulate } from "troupe/testing";
        async function load() {
          await using world = await simulate({ seed: 1 });
          return await world.load(new URL("./all.js", import.meta.url));
        }
        const [first, second] = [await load(), await load()];
        console.log(Object.keys(first).filter((name) => first[name] === second[name]).join());`,
      }, {
        ...troupeImports(),
        local: "./local.js",
        ids: "npm:uuid@^13.0.0",
        remote: "data:text/javascript,export const shared = [];",
      });
      assert.equal(stdout, "shared\n");
      assert.deepEqual(stderr.match(/cannot copy "\w+"/g), ['cannot copy "remote"']);
    });

    it("loads fresh copies of the modules that a workspace member or a scope maps", async () => {
      const { stdout } = await runInProject(["run", "-A", "shop/main.js"], {
        "deno.json": JSON.stringify({
          workspace: ["./shop"],
          imports: troupeImports(),
          scopes: { "./vendor/": { prices: "./vendor/prices.js" } },
        }),
        "vendor/prices.js": "export const prices = [];",
        "vendor/mod.js": 'export { prices } from "prices";',
        "shop/deno.json": JSON.stringify({
          imports: { "~/": "./parts/", ids: "npm:uuid@^13.0.0" },
        }),
        "shop/parts/orders.js": "export const orders = [];",
        "shop/all.js": `
        export { orders } from "~/orders.js";
        export { v7 } from "ids";
        export { prices } from "../vendor/mod.js";`,
        "shop/main.js": `
        import { simulate } from "troupe/testing";
        async function load() {
          await using world = await simulate({ seed: 1 });
          return await world.load(new URL("./all.js", import.meta.url));
        }
        const [first, second] = [await load(), await load()];
        console.log(Object.keys(first).filter((name) => first[name] !== second[name]).join());`,
      });
      assert.equal(stdout, "orders,prices,v7\n");
    });

    it("imports troupe by URL, for threads and simulations", async () => {
      using clone = await serveClone();
      const args = ["run", "-A", `--reload=${clone.url}`, "--import-map", `${clone.url}/deno.json`];
      const { stdout } = await runInProject(
        [...args, "main.js"],
        {
          "echo.js": ECHO,
          "main.js": `
        import { createSystem, fromModule } from "troupe";
        import "troupe/lab";
        import { simulate } from "troupe/testing";
        await using system = await createSystem();
        ${ASK_A_THREAD}
        await using world = await simulate({ seed: 1 });
        const loaded = await world.load(new URL("./echo.js", import.meta.url));
        console.log(await (await world.spawn(loaded.default)).ask.echo("simulated"));`,
        },
        {},
      );
      assert.equal(stdout, "hello\nsimulated\n");
    });
  },
);
