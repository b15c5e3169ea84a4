// Tests what `search`, `list my`, `list net`, `refresh`, `status` and `quit` print for given replies.
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { complete } from "../../../src/cli/console/line_editor.ts";
import { runLine } from "../../../src/cli/console/run_line.ts";
import { ConsoleSession } from "../../../src/cli/console/session.ts";

const PEERS = ["peer-1", "peer-2", "peer-3"];

const STATUS = {
  id: "peer-1",
  uri: "troupe:peer-1",
  role: "follower",
  epoch: 3,
  votes: [],
  files: 2,
  transfers: [],
  incarnation: 1,
};

/** Opens a console on `peer-1`. `replies` has the result, or the function, of each peer method. */
function openConsole(replies: object = {}, options: object = {}) {
  const lines: string[] = [];
  const handleOf = (id: string) =>
    Object.fromEntries(
      Object.entries({ status: { ...STATUS, id }, ...replies }).map(([name, reply]) => [
        name,
        (...args) => Promise.resolve(typeof reply === "function" ? reply(...args) : reply),
      ]),
    );
  const printer = (prefix: string) => (text: string) =>
    lines.push(...text.split("\n").map((line) => prefix + line.trimEnd()));
  const session = new ConsoleSession({
    cluster: { peers: PEERS, peer: handleOf, view: () => PEERS.map((id) => ({ id, up: true })) },
    style: { green: (text) => `green(${text})`, red: (text) => `red(${text})` },
    print: printer(""),
    printError: printer("error: "),
    note: printer("note: "),
    setResult: (result) => terminal.json = result,
    ...options,
  } as never);
  const terminal = {
    session,
    json: undefined as unknown,
    succeeded: false,
    /** Runs a line, and returns its output. */
    async type(line: string, signal = new AbortController().signal): Promise<string[]> {
      terminal.succeeded = await runLine(session, line, signal);
      return lines.splice(0);
    },
  };
  return terminal;
}

function file(name: string, digit: string, holders: string[] = [], more = {}) {
  return { name, fileId: digit.repeat(64), size: 5, holders, ...more };
}

function listing(...files: object[]) {
  return { listNetwork: { files, missing: [] } };
}

function withAddress(peer: string) {
  return { peer, uri: `troupe:${peer}` };
}

describe("list my", () => {
  it("prints the peer's files, and offers their names for completion", async () => {
    const files = [file("b.txt", "b"), file("a.txt", "a")];
    const terminal = openConsole({ files });
    assert.deepEqual(await terminal.type("list my"), [
      "NAME   SIZE  FILE ID   WRITTEN",
      "a.txt   5 B  aaaaaaaa  -",
      "b.txt   5 B  bbbbbbbb  -",
    ]);
    assert.deepEqual(terminal.json, { files });
    assert.deepEqual([...terminal.session.fileNames], ["b.txt", "a.txt"]);
  });

  it("says that the peer shares no files", async () => {
    assert.deepEqual(await openConsole({ files: [] }).type("lm"), ["peer-1 shares no files"]);
  });
});

describe("list net", () => {
  it("prints the files of all peers, and offers their names for completion", async () => {
    const terminal = openConsole(listing(file("a.txt", "a", ["peer-2"])));
    assert.deepEqual(await terminal.type("list net"), [
      "NAME   SIZE  FILE ID   HOLDERS  WRITTEN",
      "a.txt   5 B  aaaaaaaa  peer-2   -",
    ]);
    assert.equal(terminal.succeeded, true);
    const files = [{ ...file("a.txt", "a"), holders: [withAddress("peer-2")] }];
    assert.deepEqual(terminal.json, { files, missing: [] });
    assert.deepEqual([...terminal.session.fileNames], ["a.txt"]);
  });

  it("distinguishes an empty network from peers that have not announced their files", async () => {
    assert.deepEqual(await openConsole(listing()).type("ln"), ["The network has no files"]);
    const terminal = openConsole({ listNetwork: { files: [], missing: ["peer-2", "peer-3"] } });
    assert.deepEqual(await terminal.type("list net"), [
      "No files are known yet",
      "error: The list may be incomplete: not all files of peer-2, peer-3 are known yet",
    ]);
    assert.equal(terminal.succeeded, false);
  });
});

describe("refresh", () => {
  const unchanged = { files: [file("a.txt", "a")], added: [], removed: [], refused: [] };

  it("prints the added and the removed files", async () => {
    const terminal = openConsole({ refresh: { ...unchanged, added: ["a.txt"], removed: ["old"] } });
    assert.deepEqual(await terminal.type("refresh"), [
      "green(+ a.txt)",
      "red(- old)",
      "peer-1 shares 1 file",
    ]);
    assert.deepEqual([...terminal.session.fileNames], ["a.txt"]);
  });

  it("reports each file that is not shared, but fails only for a whole shared folder", async () => {
    for (const [name, succeeds] of [["secret", true], ["/mnt/disk", false]] as const) {
      const terminal = openConsole({ refresh: { ...unchanged, refused: [{ name, why: "EIO" }] } });
      assert.deepEqual(await terminal.type("r"), [
        "peer-1 shares 1 file, unchanged",
        `error: not shared: ${name}: EIO`,
      ]);
      assert.equal(terminal.succeeded, succeeds);
    }
  });
});

describe("search", () => {
  it("prints one numbered row for each holder", async () => {
    const big = file("b.txt", "b", ["peer-2"], { size: 2_048 });
    const terminal = openConsole(listing(file("a.txt", "a", ["peer-1", "peer-2"]), big));
    assert.deepEqual(await terminal.type("search txt"), [
      "txt: 2 files, 2 holders, 3 copies",
      "#  NAME      SIZE  FILE ID   HOLDER              WRITTEN",
      "1  a.txt      5 B  aaaaaaaa  peer-1 (this peer)  -",
      "2  a.txt      5 B  aaaaaaaa  peer-2              -",
      "3  b.txt  2.0 KiB  bbbbbbbb  peer-2              -",
      "note: type a number to download that file",
    ]);
    assert.equal(terminal.succeeded, true);
    assert.deepEqual([...terminal.session.fileNames], ["a.txt", "b.txt"]);
  });

  it("shows the URIs with -l, and in the JSON result", async () => {
    const terminal = openConsole(listing(file("a.txt", "a", ["peer-2"])), { background: true });
    for (const line of ["search -l a.txt", "s a.txt -l"]) {
      assert.deepEqual(await terminal.type(line), [
        "a.txt: 1 file, 1 holder",
        "#  NAME   SIZE  FILE ID   HOLDER  URI            WRITTEN",
        "1  a.txt   5 B  aaaaaaaa  peer-2  troupe:peer-2  -",
        "note: type a number to download that file, or press Ctrl-G for the first",
      ]);
    }
    const files = [{ ...file("a.txt", "a"), holders: [withAddress("peer-2")] }];
    assert.deepEqual(terminal.json, { files, missing: [] });
  });

  it("counts copies only if the numbers of files and holders do not show them", async () => {
    const headOf = async (...files) => (await openConsole(listing(...files)).type("find x"))[0];
    assert.equal(await headOf(file("a", "a", PEERS)), "x: 1 file, 3 holders");
    assert.equal(
      await headOf(file("a", "a", ["peer-2"]), file("b", "b", ["peer-2"])),
      "x: 2 files, 1 holder",
    );
  });

  it("lists the current version first, then one that the peer has, and then copies", async () => {
    const terminal = openConsole(listing(
      file("a", "4", ["peer-1"], { copy: true }),
      file("b", "5", ["peer-2"]),
      file("a", "3", ["peer-3"], { copy: true }),
      file("a", "2", ["peer-1"]),
      file("a", "1", ["peer-2"]),
    ));
    await terminal.type("search *");
    assert.equal(terminal.session.choices.map(({ file }) => file.fileId[0]).join(""), "12345");
  });

  it("says if the tracker's limit may have cut the results", async () => {
    const files = Array.from({ length: 1_000 }, (_, i) => file(`${i}`, "a", ["peer-2"]));
    const lines = await openConsole(listing(...files)).type("search *");
    assert.match(lines[2]!, /^ {3}1 {2}0 /);
    assert.equal(
      lines.at(-2),
      "Showing the first 1000 names. Use a more specific search to see others.",
    );
  });

  for (
    const [line, name] of [
      ["search two  words", "two  words"],
      ["search two words -l", "two words"],
      ["search -- -l", "-l"],
      ["search -l -- -l", "-l"],
      ["search -l -- a -l", "a -l"],
      ["search -l --", "--"],
      ['search "-l"', "-l"],
    ] as const
  ) {
    it(`looks for "${name}" after ${line}`, async () => {
      const queries: string[] = [];
      const listNetwork = (query: string) => (queries.push(query), { files: [], missing: [] });
      const lines = await openConsole({ listNetwork }).type(line);
      assert.deepEqual([queries, lines], [[name], [`Nothing matches "${name}"`]]);
    });
  }

  it("asks for a missing name, unless it runs in a script", async () => {
    const terminal = openConsole(listing());
    assert.deepEqual(await terminal.type("search"), [
      "error: Missing file name. Usage: search [-l] [name]",
    ]);
    const answers = [" a ", " ", undefined];
    terminal.session.ask = (question) => {
      assert.equal(question, "file name: ");
      return Promise.resolve(answers.shift());
    };
    assert.deepEqual(await terminal.type("search -l"), ['Nothing matches "a"']);
    assert.deepEqual(await terminal.type("search"), []);
    assert.deepEqual(await terminal.type("search"), []);
  });

  it("fails if the list is incomplete", async () => {
    const terminal = openConsole({ listNetwork: { files: [], missing: [], truncated: true } });
    const [warning] = await terminal.type("search *a");
    assert.match(warning!, /^error: The list may be incomplete: there are too many names/);
    assert.equal(terminal.succeeded, false);
  });

  it("explains its options in the help", async () => {
    const lines = await openConsole({}, { region: { columns: Infinity } }).type("help search");
    assert.match(lines.join("\n"), /find files by name[^]*"get <number>".*"search -- -l"/);
  });
});

describe("status", () => {
  it("prints the state of a peer that knows no tracker", async () => {
    const terminal = openConsole();
    assert.deepEqual(await terminal.type("status"), [
      "peer-1",
      "  uri        troupe:peer-1",
      "  role       follower",
      "  epoch      3",
      "  tracker    unknown",
      "  votes      none",
      "  files      2 shared",
      "  transfers  none",
      "  starts     1",
    ]);
    assert.deepEqual([terminal.succeeded, terminal.json], [true, { status: STATUS }]);
    assert.equal((await terminal.type("st 2"))[0], "peer-2");
  });

  it("prints the votes, the file index and the transfers of a tracker", async () => {
    const status = {
      ...STATUS,
      role: "tracker",
      tracker: "peer-1",
      votes: [{ epoch: 2, candidate: "peer-2" }, { epoch: 3, candidate: "peer-1" }],
      bytesSent: 2_048,
      catalogue: { files: 7, peers: ["peer-1", "peer-2"] },
      transfers: [file("a.txt", "a"), file("b.txt", "b")],
    };
    const terminal = openConsole({ status });
    assert.deepEqual((await terminal.type("status")).slice(2, -1), [
      "  role       TRACKER",
      "  epoch      3",
      "  tracker    peer-1",
      "  votes      e2 peer-2, e3 peer-1",
      "  catalogue  7 files from peer-1, peer-2",
      "  files      2 shared",
      "  transfers  a.txt, b.txt",
      "  sent       2.0 KiB",
    ]);
    assert.deepEqual(terminal.json, { status, trackerUri: "troupe:peer-1" });
  });

  it("prints a candidacy and an empty file index", async () => {
    const candidacy = { votes: 1, needed: 2, epoch: 4 };
    const status = { ...STATUS, candidacy, catalogue: { files: 0, peers: [] } };
    assert.deepEqual((await openConsole({ status }).type("status")).slice(6, 8), [
      "  candidacy  1 of 2 votes needed, epoch 4",
      "  catalogue  0 files from no peers",
    ]);
  });

  it("reports files that are not shared, and fails for a warning", async () => {
    const refused = { count: 1, entries: [{ name: "a", why: "EIO" }] };
    const terminal = openConsole({ status: { ...STATUS, refused, warnings: ["disk is full"] } });
    assert.deepEqual((await terminal.type("status")).slice(-2), [
      "error: not shared: a: EIO",
      "error: peer-1: disk is full",
    ]);
    assert.equal(terminal.succeeded, false);
  });

  it("suggests a restart only if the peer is down", async () => {
    const failWith = (code: string) => {
      const status = () => Promise.reject(Object.assign(new Error("no reply"), { code }));
      return openConsole({ status }).type("status 2");
    };
    assert.deepEqual(await failWith("noproc"), [
      'error: peer-2 is down. Run "restart peer-2" to start it',
    ]);
    assert.deepEqual(await failWith("timeout"), ["error: no reply"]);
  });
});

describe("quit", () => {
  /** Attaches a console to `peer-2`. An interactive console gets `answer` to its question. */
  function attach({ isLast = false, ...interactive }: { isLast?: boolean; answer?: string }) {
    const stopped: string[] = [];
    const questions: string[] = [];
    const terminal = openConsole(
      {},
      {
        guest: { cluster: "lab", peer: "peer-2" },
        faultCommands: { stop: (id: string) => (stopped.push(id), Promise.resolve(isLast)) },
      },
    );
    if ("answer" in interactive) {
      terminal.session.ask = (text) => (questions.push(text), Promise.resolve(interactive.answer));
    }
    return { terminal, stopped, questions };
  }

  it("stops the cluster without waiting for a tracker, and counts open downloads", async () => {
    const terminal = openConsole({}, { ready: () => Promise.reject(new Error("no tracker")) });
    assert.deepEqual(await terminal.type("quit"), ["stopping the cluster, 3 peers"]);
    assert.equal(terminal.session.quitting, true);
    terminal.session.downloads.add(new AbortController());
    for (const alias of ["q", "exit"]) {
      assert.deepEqual(await terminal.type(alias), [
        "stopping the cluster, 3 peers; 1 download not finished",
      ]);
    }
  });

  it("stops only the attached peer, and points that out in a script", async () => {
    const { terminal, stopped } = attach({});
    assert.deepEqual(await terminal.type("quit"), [
      "stopped peer-2",
      "note: quit stopped peer-2 of lab; to leave a peer running, use detach or end the input",
    ]);
    assert.deepEqual([stopped, terminal.session.quitting], [["peer-2"], true]);
  });

  it("stops the attached peer after a confirmation", async () => {
    for (const answer of ["y", " YES "]) {
      const { terminal, questions } = attach({ answer });
      assert.deepEqual(await terminal.type("quit"), ["stopped peer-2"]);
      assert.deepEqual(questions, ["stop peer-2? This affects the whole cluster. [y/N] "]);
      assert.equal(terminal.session.quitting, true);
    }
  });

  it("leaves the attached peer running without a confirmation", async () => {
    for (const answer of ["", "nay", "yikes", undefined]) {
      const { terminal, stopped } = attach({ answer });
      assert.deepEqual(await terminal.type("q"), ["peer-2 keeps running; press Ctrl-D to detach"]);
      assert.deepEqual([stopped, terminal.session.quitting], [[], false]);
    }
  });

  it("also follows a stop command for the last peer", async () => {
    for (const isLast of [false, true]) {
      const { terminal } = attach({ isLast });
      await terminal.type("stop 1");
      assert.equal(terminal.session.quitting, isLast);
    }
  });
});

describe("the basic commands", () => {
  for (const name of ["list my", "list net", "refresh", "quit"]) {
    it(`${name} takes no argument`, async () => {
      assert.deepEqual(await openConsole().type(`${name} now`), [`error: Usage: ${name}`]);
    });
  }

  it("status takes one argument", async () => {
    assert.deepEqual(await openConsole().type("status 1 2"), ["error: Usage: status [peer]"]);
  });

  it("have a summary in the help", async () => {
    const lines = await openConsole({}, { region: { columns: Infinity } }).type("help all");
    for (const name of ["list my", "list net", "refresh", "status", "election", "quit"]) {
      const columns = lines.find((line) => line.startsWith(`${name}  `))!.split(/ {2,}/);
      assert.equal(columns.length, 3, `${name} has aliases and a summary`);
    }
  });

  it("complete file names and peers", () => {
    const known = { peers: ["peer-1"], files: ["a.txt"] };
    assert.deepEqual(complete("search ", known)[0], ["a.txt "]);
    assert.deepEqual(complete("status p", known)[0], ["peer-1 "]);
  });
});
