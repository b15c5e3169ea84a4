import assert from "node:assert/strict";
import { test } from "node:test";
import type { Policy, PolicyPeer } from "../../../../src/mod.ts";
import { costly } from "../../../support/costly.ts";
import { createFiles, FOLDER, OWNER, Traffic } from "../../../support/crowd.ts";
import { CHUNK, startWith } from "./support.ts";

const FILE = `${FOLDER}/0`;
const files = { [OWNER]: createFiles(8 * CHUNK, 1) };
const DOWNLOADERS = ["peer-2", "peer-3", "peer-4"];
const BOTTLENECKS = {
  "lines": { lines: [{ up: CHUNK }] },
  "upload limits": { limits: { upBytesPerSecond: CHUNK } },
  "download limits": { limits: { downBytesPerSecond: CHUNK } },
};

for (const [name, bottleneck] of Object.entries(BOTTLENECKS)) {
  costly.testIf(name !== "lines")(
    `chunks arrive in the order of chooseChunk() under ${name}`,
    async () => {
      const order = [5, 2, 7, 0, 3, 6, 1, 4];
      const { peer, uploads } = new Traffic();
      // The holder has no hook, and each downloader expects every choice to take effect.
      const policy: Policy = ({ id }) => {
        const left = [...order];
        return id === OWNER ? {} : {
          chooseChunk({ chunks }) {
            const next = left.shift();
            return chunks.find(({ index }) => index === next)!;
          },
        };
      };
      await using cluster = await startWith(policy, { files, peer, ...bottleneck });
      await Promise.all(
        DOWNLOADERS.map((id) => cluster.peer(id).download(FILE, { holder: OWNER })),
      );
      for (const id of DOWNLOADERS) {
        assert.deepEqual(
          uploads.filter(({ to }) => to === id).map(({ content }) => content),
          order,
        );
      }
    },
  );
}

test("chooseChunk() is offered only chunks and copies that exist", async () => {
  const { peer, uploads } = new Traffic();
  const seenCopies = new Set<number>();
  await using cluster = await startWith(({ random }) => ({
    chooseChunk({ holder, chunks }) {
      for (const { index, copies } of chunks) {
        const receivers = uploads.filter(({ content }) => content === index).map(({ to }) => to);
        assert.ok([OWNER, ...receivers].includes(holder));
        assert.ok(copies <= 1 + receivers.length);
        seenCopies.add(copies);
      }
      return chunks[Math.floor(random() * chunks.length)]!;
    },
  }), { files, peer, ...BOTTLENECKS.lines });
  await Promise.all(["peer-2", "peer-3"].map((id) => cluster.peer(id).download(FILE)));
  await cluster.peer(4).download(FILE);
  assert.deepEqual([...seenCopies].sort(), [1, 2, 3]);
});

costly.test("chooseChunk() orders the bundles of a folder", async () => {
  const listBundles = async (position: number) => {
    const { peer, uploads } = new Traffic();
    await using cluster = await startWith(
      () => ({ chooseChunk: ({ chunks }) => chunks.at(position)! }),
      { files: { [OWNER]: createFiles(40 * CHUNK, 50) }, peer, peers: 2 },
    );
    assert.equal((await cluster.peer(2).downloadFolder(FOLDER)).files, 50);
    return uploads.map(({ content }) => content);
  };
  const ascending = await listBundles(0);
  assert.ok(ascending.length > 1);
  assert.deepEqual(await listBundles(-1), ascending.toReversed());
});

for (const name of ["lines", "upload limits"] as const) {
  costly.testIf(name !== "upload limits")(
    `a strict ranking in chooseUpload() serves one peer after another under ${name}`,
    async () => {
      const { peer, uploads } = new Traffic();
      await using cluster = await startWith(({ id, now }) => {
        if (id !== OWNER) return {};
        return {
          chooseUpload: ({ waiting }) =>
            now() < 5_000 ? undefined : waiting.sort((a, b) => a.id.localeCompare(b.id)).pop(),
        };
      }, { files, peer, ...BOTTLENECKS[name] });
      await Promise.all(
        DOWNLOADERS.map((id) => cluster.peer(id).download(FILE, { holder: OWNER })),
      );
      assert.deepEqual(
        uploads.map(({ to }) => to),
        DOWNLOADERS.toReversed().flatMap((id) => Array(8).fill(id)),
      );
    },
  );
}

test("chooseUpload() sees the bytes of chunks and bundles in both directions", async () => {
  let seen: { peers: PolicyPeer[]; isDownloading: boolean } | undefined;
  await using cluster = await startWith(() => ({
    chooseUpload({ waiting, ...rest }) {
      seen = rest;
      return waiting[0];
    },
  }), { files: { ...files, "peer-2": { "notes/a": "12345", "notes/b": "678" } } });
  await cluster.peer(1).downloadFolder("notes", { follow: true });
  await cluster.peer(2).download(FILE);
  const peers = [{ id: "peer-2", sent: 7 * CHUNK, received: 8 }];
  assert.deepEqual(seen, { peers, isDownloading: false });
});

for (const [what, count] of [["file", 1], ["folder of small files", 10]] as const) {
  const options = { files: { [OWNER]: createFiles(4 * CHUNK, count) } };

  costly.test(`a refused ${what} waits, is reported, and arrives when the policy relents`, async () => {
    const { peer, uploads } = new Traffic();
    let isRefusing = true;
    await using cluster = await startWith(
      () => ({ chooseUpload: ({ waiting }) => isRefusing ? undefined : waiting[0] }),
      { ...options, peer },
    );
    const refusals: unknown[] = [];
    cluster.on("policy.refused", ({ data }) => refusals.push(data));
    const warningsOf = async (id: number) => (await cluster.peer(id).status()).warnings?.join();
    const download = cluster.peer(2).downloadFolder(FOLDER);
    await cluster.time.sleep(40_000);
    assert.deepEqual(uploads, []);
    assert.deepEqual(refusals, [{ peer: OWNER, requester: "peer-2" }]);
    assert.match(`${await warningsOf(1)}`, /delegating_policy.mjs refuses peer-2/);
    assert.match(`${await warningsOf(2)}`, /upload queue of peer-1.*chooseUpload/);
    isRefusing = false;
    assert.equal((await download).files, count);
    assert.deepEqual([await warningsOf(1), await warningsOf(2)], [undefined, undefined]);
  });

  test(`a ${what} that its owner refuses arrives from another holder`, async () => {
    const { peer, uploads } = new Traffic();
    await using cluster = await startWith(({ id }) => ({
      chooseUpload: ({ waiting }) => waiting.find((other) => id !== OWNER || other.id === "peer-2"),
    }), { ...options, peer });
    await Promise.all([2, 3].map((id) => cluster.peer(id).downloadFolder(FOLDER)));
    const routes = new Set(uploads.map(({ from, to }) => `${from} to ${to}`));
    assert.deepEqual([...routes], ["peer-1 to peer-2", "peer-2 to peer-3"]);
    assert.ok(cluster.time.now() < 10_000);
  });
}

test("the error of a download that is refused for hours names the policy", async () => {
  await using cluster = await startWith(() => ({ chooseUpload: () => undefined }), { files });
  const rejection = assert.rejects(cluster.peer(2).download(FILE), {
    code: "incomplete",
    message: /peer-1 did not send .* chooseUpload\(\) of the policy delegating_policy.mjs/,
  });
  for (let attempt = 0; attempt < 3; attempt++) {
    await cluster.time.sleep(10_000);
    cluster.faults.clock(2, { jump: 3_600_000 });
  }
  await rejection;
});

costly.test("a policy without hooks leaves every upload unchanged", async () => {
  const listUploads = async (options: object) => {
    const { peer, uploads } = new Traffic();
    await using cluster = await startWith(() => ({}), {
      files,
      peer,
      ...BOTTLENECKS.lines,
      ...options,
    });
    await Promise.all(DOWNLOADERS.map((id) => cluster.peer(id).download(FILE)));
    return uploads;
  };
  assert.deepEqual(await listUploads({}), await listUploads({ policy: undefined }));
});
