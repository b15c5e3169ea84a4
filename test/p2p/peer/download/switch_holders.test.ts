import assert from "node:assert/strict";
import { test } from "node:test";
import { costly } from "../../../support/costly.ts";
import { FoldersWorld } from "../../cluster/folders_world.ts";

const FILM = "the film".repeat(2 ** 18);

/** peer-3 begins to download a file of peer-1 from the copy of peer-2, which takes seconds. */
async function beginDownload(options) {
  const world = await FoldersWorld.start({ film: FILM });
  const { cluster } = world;
  await cluster.peer(2).download("film");
  await cluster.peer(3).limit({ downBytesPerSecond: FILM.length / 8 });
  await world.pass(1_000);
  const done = cluster.peer(3).download("film", { holder: "peer-2", ...options })
    .catch((error) => error);
  await cluster.time.sleep(1_000);
  return Object.assign(world, { done });
}

const FAULTS = {
  stops: ({ cluster }) => cluster.stop(2),
  "is silent": ({ cluster }) => cluster.faults.link([2], [3], { loss: 1 }),
  "has a disk that hangs": ({ cluster }) => cluster.faults.disk(2, { slow: 600_000 }),
  "loses the file": (world) => world.cluster.disk(2).direct.remove(world.got("film")),
};

for (const [title, inject] of Object.entries(FAULTS)) {
  test(`download() with switchHolders continues if its holder ${title}`, async () => {
    await using world = await beginDownload({ switchHolders: true });
    await inject(world);
    const { from, ms } = await world.done;
    assert.ok(world.downloads(3).film === FILM);
    assert.ok(from["peer-1"] > 0);
    assert.ok(ms < 30_000, `${ms} virtual milliseconds`);
  });
}

costly.test("download() with switchHolders leaves an upload slot that a hung read occupies", async () => {
  await using world = await FoldersWorld.start({ film: FILM }, { peers: 4 });
  const { cluster } = world;
  await cluster.peer(2).download("film");
  await cluster.peer(2).limit({ uploads: 1 });
  cluster.faults.disk(2, { slow: 600_000 });
  const options = { holder: "peer-2", switchHolders: true };
  const done = await Promise.all([3, 4].map((n) => cluster.peer(n).download("film", options)));
  for (const { ms } of done) assert.ok(ms < 30_000, `${ms} virtual milliseconds`);
});

test("download() with switchHolders uses only its holder while that works", async () => {
  await using world = await beginDownload({ switchHolders: true });
  assert.deepEqual((await world.done).from, { "peer-2": FILM.length });
});

test("download() with switchHolders resumes without its holder", async () => {
  await using world = await beginDownload({ switchHolders: true, resume: true });
  await world.cluster.stop(3);
  await world.cluster.stop(2);
  await world.cluster.restart(3);
  await world.pass(40_000);
  assert.ok(world.downloads(3).film === FILM);
});

test("download() without switchHolders fails with its holder", async () => {
  await using world = await beginDownload({});
  await world.cluster.stop(2);
  assert.equal((await world.done).code, "incomplete");
});

test("download() with switchHolders replaces a holder that is silent from the start", async () => {
  await using world = await FoldersWorld.start({ film: FILM });
  const { cluster } = world;
  await cluster.peer(2).download("film");
  await world.pass(1_000);
  cluster.faults.link([2], [3], { loss: 1 });
  const { ms } = await cluster.peer(3).download("film", { holder: "peer-2", switchHolders: true });
  assert.ok(ms < 3_000, `${ms} virtual milliseconds`);
});
