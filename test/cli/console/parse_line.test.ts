import assert from "node:assert/strict";
import process from "node:process";
import { describe, it, test } from "node:test";
import { parseCrashArguments } from "../../../src/cli/faults/arguments.ts";
import { complete } from "../../../src/cli/console/line_editor.ts";
import { findCommand, parseLine, quoteWord } from "../../../src/cli/console/run_line.ts";

describe("parseLine()", () => {
  const cases: [line: string, words: string[]][] = [
    ["", []],
    ["  \t ", []],
    ["list my", ["list", "my"]],
    ["  get  a.txt\tfrom 2 ", ["get", "a.txt", "from", "2"]],
    ['get "a b.txt"', ["get", "a b.txt"]],
    ["get 'it is \"here\"'", ["get", 'it is "here"']],
    ["get a\\ b\\\\c", ["get", "a b\\c"]],
    ['get "a\\"b\\c"', ["get", 'a"b\\c']],
    ['get ""', ["get", ""]],
    ['pre"fix "post', ["prefix post"]],
    ["get a\\", ["get", "a\\"]],
    ["get a\\(1\\).txt", ["get", "a(1).txt"]],
    ["share C:\\Users\\Ana", ["share", "C:\\Users\\Ana"]],
  ];
  for (const [line, words] of cases) {
    it(`splits ${JSON.stringify(line)}`, () => assert.deepEqual(parseLine(line, "linux"), words));
  }

  it("treats an apostrophe inside a word as a literal character", () => {
    assert.deepEqual(parseLine("get Don't Stop 'n' Rock'n'Roll.mp3"), [
      "get",
      "Don't",
      "Stop",
      "n",
      "Rock'n'Roll.mp3",
    ]);
  });

  it("rejects an unclosed quote", () => {
    assert.throws(
      () => parseLine('get "a b'),
      /The quote in "a b is not closed\. Add a closing "/,
    );
  });

  it("reads back what quoteWord() wrote", () => {
    for (const name of ["a", "a b", "it's", 'a"b', "a\\b", "", "報 告"]) {
      assert.deepEqual(parseLine(`get ${quoteWord(name)}`), ["get", name]);
    }
  });
});

describe("findCommand()", () => {
  const found = (line: string): string => {
    const { command, args } = findCommand(parseLine(line));
    return [command.name, ...args].join("|");
  };

  it("finds one-word and two-word names, aliases and bare numbers", () => {
    assert.equal(found("LIST Net"), "list net");
    assert.equal(found("lm"), "list my");
    assert.equal(found("s a.txt"), "search|a.txt");
    assert.equal(found("2"), "get|2");
    assert.equal(found("? get"), "help|get");
  });

  it("suggests a similar command for an unknown name", () => {
    assert.throws(() => found("serch x"), /Unknown command "serch"; did you mean "search"\?/);
    assert.throws(() => found("lits net"), /Unknown command "lits"; did you mean "list net"\?/);
    assert.throws(() => found("list"), /"list" needs another word: list my or list net/);
    assert.throws(() => found("download x"), /did you mean "get"\?/);
    assert.throws(() => found("xyzzy"), /Unknown command "xyzzy"; "help" lists the commands/);
  });
});

describe("complete()", () => {
  const known = {
    peers: ["peer-1", "peer-2", "peer-10"],
    files: ["common.txt", "a b.txt", "a c.txt"],
  };
  const at = (line: string) => complete(line, known);

  it("completes one-word and two-word commands", () => {
    assert.deepEqual(at("se"), [["search "], "se"]);
    assert.deepEqual(at("li"), [["list my ", "list net ", "limit ", "link "], "li"]);
    assert.deepEqual(at("list n"), [["list net "], "list n"]);
    assert.ok(at("")[0].length > 10);
  });

  it("completes peers by name and by number", () => {
    assert.deepEqual(at("use peer-1"), [["peer-1 ", "peer-10 "], "peer-1"]);
    assert.deepEqual(at("use t"), [["tracker "], "t"]);
    assert.deepEqual(at("use 1"), [["1 ", "10 "], "1"]);
    assert.deepEqual(at("crash tracker h"), [["hang ", "hold "], "h"]);
  });

  it("completes the registry and the supervisor only after crash", () => {
    assert.deepEqual(at("crash ")[0].slice(-3), ["tracker ", "registry ", "supervisor "]);
    assert.deepEqual(at("crash 1")[0], ["1 ", "10 "]);
    assert.deepEqual(at("use re")[0], []);
  });

  it("completes file names, with backslashes or within quotes", () => {
    assert.deepEqual(at("get com"), [["common.txt "], "com"]);
    if (process.platform === "win32") {
      assert.deepEqual(at("get a"), [['"a b.txt" ', '"a c.txt" '], "a"]);
    } else {
      assert.deepEqual(at("get a"), [["a\\ b.txt ", "a\\ c.txt "], "a"]);
      assert.deepEqual(at("get a\\ b"), [["a\\ b.txt "], "a\\ b"]);
    }
    assert.deepEqual(at('get "a b'), [['"a b.txt" '], '"a b']);
    assert.deepEqual(at("get common.txt from peer-2"), [["peer-2 "], "peer-2"]);
  });

  it("escapes the opening quote character inside a completed name", () => {
    const name = `it's a "b" \\ c.txt`;
    for (const begun of [`get 'it`, `get "it`, "get it"]) {
      const [[word = ""]] = complete(begun, { peers: [], files: [name] });
      assert.deepEqual(parseLine(`get ${word}`), ["get", name], begun);
    }
  });

  it("returns no candidates for an unknown command or argument", () => {
    assert.deepEqual(at("quit x"), [[], "x"]);
    assert.deepEqual(at("nonsense x"), [[], "nonsense x"]);
  });
});

test("a duration without a unit means milliseconds, but a single digit is rejected", () => {
  assert.throws(() => parseCrashArguments(["tracker", "for", "5"]), { code: "usage" });
  assert.equal(parseCrashArguments(["tracker", "for", "50"]).forMs, 50);
});
