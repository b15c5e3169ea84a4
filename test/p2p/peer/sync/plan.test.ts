import assert from "node:assert/strict";
import { test } from "node:test";
import type { Found } from "../../../../src/p2p/peer/protocol.ts";
import type { LocalCopy } from "../../../../src/p2p/peer/download/local_copy.ts";
import { planNewFiles } from "../../../../src/p2p/peer/sync/new_files.ts";
import {
  isSuperseded,
  nameOf,
  planSync,
  type RemoteState,
  type SyncAction,
  type SyncPolicy,
} from "../../../../src/p2p/peer/sync/plan.ts";

const MTIME = 1_000_000;
const FOLDER = { kind: "folder", mtime: undefined, mode: 0o755 } as const;

/** A version that peer-1 owns. A file ID such as `v2` also gives the sequence number. */
function owned(name: string, fileId: string, more: Partial<Found> = {}): Found {
  const origin = { by: "A", n: Number(fileId.slice(1)) || 1 };
  const peers = { holders: ["peer-1"], owners: ["peer-1"] };
  return { name, fileId, size: 1, mtime: MTIME, mode: 0o644, origin, ...peers, ...more };
}

/** A version of which only peer-3 has a copy. */
function copied(name: string, fileId: string, more: Partial<Found> = {}): Found {
  const { owners: _, ...version } = owned(name, fileId);
  return { ...version, holders: ["peer-3"], copy: true, ...more };
}

/** A version that peer-4 owns. */
function rival(name: string, fileId: string): Found {
  return owned(name, fileId, {
    origin: { by: "B", n: 1 },
    holders: ["peer-4"],
    owners: ["peer-4"],
  });
}

function local(name: string, fileId: string, more: Partial<LocalCopy> = {}): LocalCopy {
  const source = { name, fileId, origin: owned(name, fileId).origin };
  const { state = "unmodified" } = more;
  const content = { unmodified: fileId, edited: "mine", missing: undefined, unverified: undefined };
  const metadata = { kind: undefined, mtime: MTIME, mode: 0o644 };
  return { name, source, state, fileId: content[state], ...metadata, ...more };
}

const localFolder = (name: string): LocalCopy =>
  local(name, "dir", { kind: "folder", mode: 0o755 });

interface Situation {
  readonly remote?: readonly Found[];
  readonly local?: readonly LocalCopy[];
  /** The names that the owner has deleted. */
  readonly deleted?: readonly string[];
  /** The names that files of the user have. */
  readonly taken?: readonly string[];
  readonly listed?: boolean;
  readonly policy?: Partial<SyncPolicy>;
}

function remoteOf({ remote = [], deleted = [], listed = true }: Situation): RemoteState {
  return {
    listed,
    versions: (name) => remote.filter((version) => version.name === name),
    isDeleted: (name, { by }) => by === "A" && deleted.includes(name),
    needsConfirmation: () => false,
    isWithdrawn: () => false,
    isOnline: () => listed,
    hasSource: () => true,
  };
}

/** Returns the plan for `names`, or for all names. */
function plan(situation: Situation, names?: ReadonlySet<string>): string[] {
  const { remote = [], local: here = [], taken = [] } = situation;
  const copies = new Map<string, LocalCopy[]>();
  for (const copy of here) {
    copies.set(copy.source.name, [...copies.get(copy.source.name) ?? [], copy]);
  }
  const present = here.filter(({ state }) => state !== "missing");
  const actions = planSync(
    remoteOf(situation),
    {
      names: names ?? new Set([...remote.map(({ name }) => name), ...copies.keys()]),
      copies,
      occupied: new Set([...taken, ...present.map(({ name }) => name)]),
      needsNoDownload: () => false,
      shares: (fileId, name) =>
        here.some((copy) =>
          copy.state === "unmodified" && copy.name === name && copy.fileId === fileId
        ),
    },
    { mode: "follow", prefix: "", ...situation.policy },
  );
  return [...actions].flatMap(describe).sort();
}

function describe(action: SyncAction): string | [] {
  const name = nameOf(action);
  if (action.type === "keep") {
    return action.reason === "current" ? [] : `keep ${name}: ${action.reason}`;
  }
  if (action.type === "delete") return `delete ${action.copy.name}`;
  if (action.type === "rename") return `rename ${action.copy.name} to ${name}`;
  return `${action.type} ${name} ${action.version.fileId}`;
}

const REPLACE = { policy: { mode: "replace" } } as const;
const EDITED = { state: "edited" } as const;
const MISSING = { state: "missing" } as const;
const [A1, A2] = [owned("a", "v1"), owned("a", "v2")];
const HERE = local("a", "v1");
const NUMBERED = local("a", "v2", { name: "a (2)" });

// deno-fmt-ignore
const TABLE: readonly [behaviour: string, Situation, actions: readonly string[]][] = [
  ["has nothing to do for an equal file", { remote: [A1], local: [HERE] }, []],
  ["fetches a new file", { remote: [A1] }, ["fetch a v1"]],
  ["replaces an unmodified file", { remote: [A2], local: [HERE] }, ["replace a v2"]],
  ["saves both versions by default", { remote: [A2], local: [HERE], policy: { mode: "keep-both" } }, ["fetch a v2"]],

  ["corrects the modification time", { remote: [A1], local: [local("a", "v1", { mtime: 5 })] }, ["set-metadata a v1"]],
  ["corrects the mode", { remote: [A1], local: [local("a", "v1", { mode: 0o600 })] }, ["set-metadata a v1"]],
  ["corrects the mode of a folder", { remote: [owned("d", "dir", { ...FOLDER, mode: 0o700 })], local: [localFolder("d")] }, ["set-metadata d dir"]],
  ["ignores the mode on a disk without modes", { remote: [A1], local: [local("a", "v1", { mode: undefined })] }, []],
  ["records a new sequence number", { remote: [owned("a", "v1", { origin: { by: "A", n: 9 } })], local: [HERE] }, ["set-metadata a v1"]],
  ["adopts an edit that equals the owner's version", { remote: [A2], local: [local("a", "v1", { ...EDITED, fileId: "v2" })] }, ["set-metadata a v2"]],

  ["keeps an edit", { remote: [A2], local: [local("a", "v1", EDITED)] }, ["keep a: edited"]],
  ["keeps an edit of a deleted file", { deleted: ["a"], local: [local("a", "v1", EDITED)] }, ["keep a: edited"]],
  ["saves a requested version next to an edit", { remote: [A2], local: [local("a", "v1", EDITED)], ...REPLACE }, ["fetch a v2", "keep a: edited"]],
  ["keeps a file that is being hashed", { remote: [A2], local: [local("a", "v1", { state: "unverified" })] }, ["keep a: unverified"]],
  ["reports a local deletion", { remote: [A1], local: [local("a", "v1", MISSING)] }, ["keep a: missing"]],
  ["fetches a locally deleted file that has changed", { remote: [A2], local: [local("a", "v1", MISSING)] }, ["fetch a v2"]],
  ["restores a locally deleted file in a single download", { remote: [A1], local: [local("a", "v1", MISSING)], ...REPLACE }, ["fetch a v1"]],
  ["restores a locally deleted file on request", { remote: [A1], local: [local("a", "v1", MISSING)], policy: { requested: new Set(["a"]) } }, ["fetch a v1"]],

  ["deletes a file that the owner deleted", { deleted: ["a"], local: [HERE] }, ["delete a"]],
  ["deletes nothing in a single download", { deleted: ["a"], local: [HERE], ...REPLACE }, []],
  ["deletes nothing while the owner is offline", { local: [HERE] }, ["keep a: no-owner"]],
  ["keeps a file that a second owner still has", { deleted: ["a"], remote: [rival("a", "v1")], local: [HERE] }, ["set-metadata a v1"]],
  ["keeps the folders above the followed folder", { deleted: ["d"], local: [localFolder("d")], policy: { prefix: "d/e/" } }, ["keep d: no-owner"]],
  ["keeps a file that the followed holder keeps", { deleted: ["a"], remote: [copied("a", "v1", { gone: true })], local: [HERE], policy: { holder: "peer-3" } }, []],
  ["renames instead of fetching", { deleted: ["a"], remote: [owned("b", "v1")], local: [HERE] }, ["rename a to b"]],
  ["renames in a single download", { deleted: ["a"], remote: [owned("b", "v1")], local: [HERE], ...REPLACE }, ["rename a to b"]],
  ["does not rename an edit", { deleted: ["a"], remote: [owned("b", "v1")], local: [local("a", "v1", EDITED)] }, ["fetch b v1", "keep a: edited"]],

  ["does not fetch a stale copy", { remote: [copied("a", "v1", { gone: true })] }, []],
  ["does not fall back to an older copy", { remote: [copied("a", "v1")], local: [local("a", "v2")] }, ["keep a: no-owner"]],
  ["takes a newer copy while the owner is offline", { remote: [copied("a", "v2")], local: [HERE] }, ["replace a v2"]],
  ["ignores the numbered copy of another peer", { remote: [A1, copied("a (2)", "v1", { text: "a" })], local: [HERE] }, []],
  ["waits for a file that the owner is scanning", { remote: [owned("a", "v1", { kind: "looking" })], local: [HERE] }, ["keep a: waiting"]],
  ["reports a file that the owner cannot read", { remote: [owned("a", "v1", { kind: "refused" })] }, ["keep a: unavailable"]],
  ["reports an ambiguous name", { remote: [A1, rival("a", "x")] }, ["keep a: unavailable"]],
  ["reports a symlink that leaves the folder", { remote: [owned("a", "v1", { kind: "link", text: "../b" })] }, ["keep a: unavailable"]],
  ["does not replace the file of a second owner", { remote: [A1, rival("a", "x")], local: [HERE] }, ["fetch a x"]],
  ["does not replace the file of another followed holder", { remote: [A1, rival("a", "x")], local: [HERE], policy: { holder: "peer-4" } }, ["fetch a x"]],

  ["reports a numbered name", { remote: [A2], local: [NUMBERED], taken: ["a"] }, ["keep a: numbered"]],
  ["drops the number when the name is free", { remote: [A2], local: [NUMBERED] }, ["rename a (2) to a"]],
  ["drops the number when the name has an older version", { remote: [A2], local: [HERE, NUMBERED] }, ["delete a (2)", "replace a v2"]],
  ["updates the numbered copy next to an edit", { remote: [owned("a", "v3")], local: [local("a", "v1", EDITED), NUMBERED] }, ["keep a: edited", "replace a v3"]],
  ["deletes an outdated numbered copy", { remote: [owned("a", "v3", FOLDER)], local: [local("a", "v3", { kind: "folder", mode: 0o755 }), NUMBERED] }, ["delete a (2)"]],
  ["updates the numbered copy next to a leftover folder", { remote: [owned("a", "v3")], local: [localFolder("a"), NUMBERED] }, ["replace a v3"]],

  ["turns a file into a folder", { remote: [owned("a", "dir", FOLDER)], local: [HERE] }, ["delete a", "fetch a dir"]],
  ["turns a folder into a file", { deleted: ["a/b"], remote: [A2], local: [localFolder("a"), local("a/b", "v1")], ...REPLACE }, ["delete a", "delete a/b", "fetch a v2"]],
  ["waits for the complete list before it removes a folder", { remote: [A2], local: [localFolder("a")], listed: false }, ["keep a: waiting"]],
];

for (const [behaviour, situation, actions] of TABLE) {
  test(`planSync() ${behaviour}`, () => assert.deepEqual(plan(situation), actions));
}

/** Returns the plan that results if `planNewFiles()` runs first, and its number of downloads. */
async function planInTwoSteps(situation: Situation): Promise<[actions: string[], direct: number]> {
  const { remote = [], local: copies = [] } = situation;
  const { downloads, rest } = await planNewFiles(
    remoteOf(situation),
    {
      hasCopies: (name) => copies.some(({ source }) => source.name === name),
      isShared: (name) => copies.some((copy) => copy.name === name),
    },
    new Set([...remote, ...copies.map(({ source }) => source)].map(({ name }) => name)),
    { isDue: () => false, next: () => Promise.resolve() },
  );
  return [[...downloads.flatMap(describe), ...plan(situation, rest)].sort(), downloads.length];
}

test("planNewFiles() agrees with planSync() in every situation", async () => {
  for (const [behaviour, situation] of TABLE) {
    if (situation.policy?.holder !== undefined) continue;
    const extended = { ...situation, remote: [owned("0", "v7"), ...situation.remote ?? []] };
    assert.deepEqual((await planInTwoSteps(extended))[0], plan(extended), behaviour);
  }
});

test("planNewFiles() leaves only the first file of each folder to planSync()", async () => {
  const remote = ["d/a", "d/b", "d/c", "e/a", "e/b"].map((name, i) => owned(name, `v${i}`));
  assert.deepEqual(await planInTwoSteps({ remote }), [plan({ remote }), 3]);
});

test("isSuperseded() is true only if the owner has changed or deleted the version", () => {
  const check = (situation: Situation): boolean =>
    isSuperseded(A1, remoteOf(situation), { mode: "follow", prefix: "" });
  assert.equal(check({ remote: [A2] }), true);
  assert.equal(check({ deleted: ["a"], remote: [copied("a", "v1", { gone: true })] }), true);
  assert.equal(check({ remote: [A1] }), false);
  assert.equal(check({ remote: [owned("a", "v2", { kind: "looking" })] }), false);
  assert.equal(check({ remote: [rival("a", "x")] }), false);
  assert.equal(check({}), false);
});
