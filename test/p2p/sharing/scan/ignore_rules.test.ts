import assert from "node:assert/strict";
import { test } from "node:test";
import { IgnoreRules, scanFolder } from "../../../../src/p2p/sharing/mod.ts";
import { TEST_DISK } from "../../../support/disk_format.ts";
import { MemoryDisk } from "../memory_disk.ts";
import { virtualClock } from "../virtual_clock.ts";

/**
 * The files that are left of `names`, and what is refused, with these files of patterns by their
 * folders.
 */
async function left(
  patterns: Readonly<Record<string, string | Uint8Array>>,
  names: readonly string[],
  option: readonly string[] = [],
): Promise<string[]> {
  const clock = virtualClock();
  const disk = new MemoryDisk(clock);
  for (const name of names) disk.put(`/top/${name}`, new Uint8Array());
  for (const [folder, text] of Object.entries(patterns)) {
    disk.put(`/top/${folder}.troupeignore`, new Uint8Array(Buffer.from(text)));
  }
  const rules = new IgnoreRules(disk, [".troupeignore", ...option]);
  const { files, refused } = await clock.run(scanFolder({ disk, clock }, "/top", { rules }));
  return [...files.map(({ name }) => name), ...refused.map(({ name, why }) => `${name}: ${why}`)];
}

test("patterns in a subfolder's rules file apply below it as in Git, and override outer patterns", async () => {
  const patterns = {
    "": "build/\n*.log\n!Thumbs.db",
    "a [1]/": "!build/\n/top\ndeep\nx/y\n!keep.log",
  };
  const inner = ["build/in", "deep", "keep.log", "top", "x/deep", "x/top", "x/x/y", "x/y", "z.log"];
  const names = [
    "Thumbs.db",
    "build/out",
    "deep",
    "Z.LOG",
    ...inner.map((name) => `a [1]/${name}`),
  ];
  assert.deepEqual(await left(patterns, names), [
    "Thumbs.db",
    ...TEST_DISK.ignoresCase ? [] : ["Z.LOG"],
    ...["build/in", "keep.log", "x/top", "x/x/y"].map((name) => `a [1]/${name}`),
    "deep",
  ]);
});

test("the default patterns cost no disk calls in folders with ordinary names", async () => {
  const clock = virtualClock();
  const probed: string[] = [];
  const ignoresCase = (folder: string) => {
    probed.push(folder);
    return Promise.resolve(false);
  };
  const disk = Object.assign(new MemoryDisk(clock), { ignoresCase });
  for (const name of ["docs/plan.txt", "photos/a.jpg", "photos/Thumbs.db"]) {
    disk.put(`/top/${name}`, new Uint8Array());
  }
  const rules = new IgnoreRules(disk);
  const { files } = await clock.run(scanFolder({ disk, clock }, "/top", { rules }));
  assert.deepEqual(files.map(({ name }) => name), ["docs/plan.txt", "photos/a.jpg"]);
  assert.deepEqual(probed, ["/top/photos"]);
});

test("a rules file has the same effect with a byte order mark and with any line endings", async () => {
  const text = "geheim\n# für mich\n\nprivé.txt  \n";
  const saved = [
    text,
    `\ufeff${text}`,
    text.replaceAll("\n", "\r\n"),
    text.replaceAll("\n", "\r"),
    text.normalize("NFD"),
    text.trimEnd(),
    `\ufeff*.log\r\n\ufeff${text}`,
  ];
  for (const each of saved) {
    for (const folder of ["", "d/"]) {
      assert.deepEqual(
        await left({ [folder]: each }, ["d/geheim", "d/open", "d/privé.txt".normalize("NFD")]),
        ["d/open"],
      );
    }
  }
});

test("a folder whose rules file cannot be decoded is not shared, and the reason is reported", async () => {
  const latin = Buffer.from("privé\n", "latin1");
  assert.deepEqual(await left({ "d/": latin }, ["a", "d/privé"]), [
    "a",
    '"d": the line "priv\ufffd" of its .troupeignore is not UTF-8: save the file as UTF-8',
  ]);
  await assert.rejects(left({ "": latin }, ["a"]), /cannot be shared: the line .* is not UTF-8/);
});

test("a folder is not shared if any rule of its rules file is UTF-16", async () => {
  const utf16 = Buffer.from("\ufeff*.log\r\n", "utf16le");
  const appended = (first: string | Buffer, second: string | Buffer) =>
    Buffer.concat([Buffer.from(first), Buffer.from(second)]);
  for (const rules of [utf16, appended(utf16, "secret\n"), appended("secret\n", utf16)]) {
    const [shared, reason, ...rest] = await left({ "d/": rules }, ["a", "d/secret", "d/b.log"]);
    assert.deepEqual([shared, rest], ["a", []]);
    assert.match(reason!, /\.troupeignore is not UTF-8: save the file as UTF-8$/);
  }
});

test("a rules file cannot include a name that the ignore option excludes", async () => {
  const names = ["a.md", "a.txt", "private/b.md"];
  assert.deepEqual(await left({ "": "*\n!*/\n!*.md" }, names, ["private/"]), ["a.md"]);
});

test("a negated ignore option cancels a default, but no rule of a rules file", async () => {
  assert.deepEqual(await left({ "": "b.*" }, ["a.part", "b.part"], ["!*.part"]), ["a.part"]);
});

test("the icon file of a macOS folder is ignored by default, but no similar name", async () => {
  const names = ["Icon", "Icon\r", "Icons", "d/Icon\r", "d/Icon.png"];
  assert.deepEqual(await left({}, names), ["Icon", "Icons", "d/Icon.png"]);
});

test("a wildcard includes no hidden entry", async () => {
  const names = [".a.json", ".docker/config.json", "src/.env", "src/.ssh/b.json", "src/a.json"];
  for (const rules of ["*\n!*/\n!*.json", "!src/**", "!*", "!**/*", "!?*", "![.]*"]) {
    assert.deepEqual(await left({ "": rules }, names), ["src/a.json"], rules);
    assert.deepEqual(await left({}, names, rules.split("\n")), ["src/a.json"], rules);
  }
  assert.deepEqual(await left({ "src/": "!*" }, names), ["src/a.json"]);
});

test("a pattern with a leading dot includes only the hidden entries that it names", async () => {
  const names = [".c/.token", ".c/app/a.json", ".c/b.json", ".env", "d/.c/e", "d/.env"];
  const expected = {
    "!.env": [".env", "d/.env"],
    "!/.env ": [".env"],
    "!d/\\.e*": ["d/.env"],
    "!.c/": [".c/app/a.json", ".c/b.json", "d/.c/e"],
    "!*/\n!.c/**": [".c/app/a.json", ".c/b.json"],
    "*\n!*/\n!*.json\n!.c/app/a.json": [".c/app/a.json"],
    "!*/\n!.c/**/a.json": [".c/app/a.json"],
    "!*/\n!.c/.token": [".c/.token"],
    "!.*": names,
  };
  for (const [rules, included] of Object.entries(expected)) {
    assert.deepEqual(await left({ "": rules }, names), included, rules);
  }
  assert.deepEqual(await left({ "d/": "!.env" }, names), ["d/.env"]);
});
