import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { formatBytes, formatDuration } from "../../../src/actors/util/units.ts";
import { editDistance, nearest, pluralize, printable } from "../../../src/actors/util/text.ts";
import {
  formatNetworkFiles,
  formatTransferSpeed,
  progressBar,
  progressLine,
} from "../../../src/cli/text/files.ts";
import {
  displayWidth,
  formatTable,
  padStart,
  truncateToWidth,
} from "../../../src/cli/text/columns.ts";
import { costly } from "../../support/costly.ts";

const MIB = 1024 * 1024;

describe("formatBytes()", () => {
  for (
    const [bytes, text] of [
      [0, "0 B"],
      [1_023, "1023 B"],
      [1_024, "1.0 KiB"],
      [912 * 1_024, "912 KiB"],
      [1.4 * MIB, "1.4 MiB"],
      [1024 * MIB - 1, "1.0 GiB"],
      [-1, "?"],
      [NaN, "?"],
    ] as const
  ) it(`shows ${bytes} as ${text}`, () => assert.equal(formatBytes(bytes), text));
});

describe("formatDuration()", () => {
  for (
    const [ms, text] of [
      [0, "0 ms"],
      [490.4, "490 ms"],
      [999.6, "1.00 s"],
      [1_210, "1.21 s"],
      [12_400, "12.4 s"],
      [59_990, "1m00s"],
      [252_000, "4m12s"],
      [7_500_000, "2h05m"],
      [-1, "?"],
    ] as const
  ) it(`shows ${ms} as ${text}`, () => assert.equal(formatDuration(ms), text));
});

describe("printable()", () => {
  it("leaves names in any writing system unchanged", () => {
    assert.equal(printable("relatório 報告 😀.txt"), "relatório 報告 😀.txt");
  });

  it("escapes control characters and bidirectional overrides", () => {
    assert.equal(printable("a\x1b[2Jb\r\n\x9b"), "a\\x1b[2Jb\\x0d\\x0a\\x9b");
    assert.equal(printable("a\u202etxt.exe\u2066"), "a\\u{202e}txt.exe\\u{2066}");
    assert.equal(printable("\ud800"), "\\u{d800}");
  });
});

describe("display width", () => {
  it("counts columns, not characters", () => {
    assert.equal(displayWidth("abc"), 3);
    assert.equal(displayWidth("한국".normalize("NFD")), 4);
    assert.equal(displayWidth("報告"), 4);
    assert.equal(displayWidth("e\u0301"), 1);
    assert.equal(displayWidth("👩‍👩‍👧"), 2);
    assert.equal(displayWidth("\x1b[31mred\x1b[39m"), 3);
  });

  it("truncates at grapheme boundaries", () => {
    assert.equal(truncateToWidth("report.pdf", 10), "report.pdf");
    assert.equal(truncateToWidth("report.pdf", 5), "repo…");
    assert.equal(truncateToWidth("報告書", 4), "報…");
    assert.equal(truncateToWidth("abc", 0), "");
  });

  it("pads by columns", () => assert.equal(padStart("報", 4), "  報"));
});

describe("formatTable()", () => {
  it("aligns columns that hold wide characters and colours, without trailing spaces", () => {
    const table = formatTable(
      ["name", { title: "size", align: "right" }, "at"],
      [["報告.txt", "5 B", "peer-1"], ["\x1b[1ma\x1b[22m", "10 KiB", ""]],
    );
    assert.equal(
      table,
      "NAME        SIZE  AT\n報告.txt     5 B  peer-1\n\x1b[1ma\x1b[22m         10 KiB",
    );
  });
});

describe("file listings", () => {
  it("sort by name, with one line for each distinct content", () => {
    const file = (name: string, fileId: string) => ({ name, fileId, size: 1, holders: ["peer-1"] });
    const lines = formatNetworkFiles([
      file("b", "22222222ff"),
      file("b", "11111111ff"),
      file("a", "3"),
    ])
      .split("\n").map((line) => line.split(/\s{2,}/).slice(0, 3).join(" "));
    assert.deepEqual(lines, ["NAME SIZE FILE ID", "a 1 B 3", "b 1 B 11111111", "b 1 B 22222222"]);
  });

  it("pluralize their counts", () => {
    assert.deepEqual([0, 1, 2].map((n) => pluralize(n, "file")), ["0 files", "1 file", "2 files"]);
  });
});

describe("download progress", () => {
  const transfer = {
    id: "t1",
    name: "report.pdf",
    fileId: "3f",
    size: 2 * MIB,
    done: 1.28 * MIB,
    rate: 4 * MIB,
    holders: ["peer-2", "peer-5"],
  };

  it("is a bar with amount, rate, time left and sources", () => {
    assert.equal(
      progressBar(transfer, 10),
      "report.pdf  ############........   64%   1.3 MiB  4.0 MiB/s  eta 1s  from peer-2, peer-5",
    );
  });

  it("is a line in a pipe", () => {
    assert.equal(
      progressLine(transfer),
      "report.pdf  64%  1.3 MiB of 2.0 MiB  4.0 MiB/s  from peer-2, peer-5",
    );
  });

  it("is 100% for an empty file, and below 100% until the last byte", () => {
    assert.match(progressBar({ ...transfer, size: 0, done: 0 }), /#{20} {2}100%/);
    assert.match(progressLine({ ...transfer, done: 2 * MIB - 1 }), / 99% /);
  });

  it("omits the rate for a small file", () => {
    assert.equal(formatTransferSpeed({ size: 10, ms: 3 }), "10 B in 3 ms");
    assert.equal(
      formatTransferSpeed({ size: 10 * MIB, ms: 100 }),
      "10.0 MiB in 100 ms (100 MiB/s)",
    );
  });
});

costly.test("formats a table with more rows than a function call has arguments", () => {
  const rows = Array.from({ length: 200_000 }, (_, row) => [String(row), "x"]);
  assert.ok(formatTable(["n", "v"], rows).startsWith("N       V\n0       x\n"));
});

describe("nearest()", () => {
  it("finds the most similar known word", () => {
    const known = ["search", "list my", "list net", "refresh", "status", "up", "demo"];
    assert.equal(nearest("serch", known), "search");
    assert.equal(nearest("lsit net", known), "list net");
    assert.equal(nearest("DEMO1", known), "demo");
    assert.equal(nearest("upp", known), "up");
    assert.equal(nearest("ref", known), "refresh");
    for (const word of ["xyzzy", "foo", "sh"]) {
      assert.equal(nearest(word, ["log", ...known]), undefined);
    }
  });

  it("prefers the shortest completion, whatever the order of the candidates", () => {
    assert.equal(nearest("epoc", ["epochs", "epoch"]), "epoch");
    assert.equal(nearest("leas", ["lease-of-the-lost", "lease"]), "lease");
  });

  it("counts a swap as one change", () => assert.equal(editDistance("serach", "search"), 1));
});
