import assert from "node:assert/strict";
import { chmodSync, existsSync, mkdirSync, statSync, writeFileSync } from "node:fs";
import { connect, createServer } from "node:net";
import { join } from "node:path";
import { describe, it } from "node:test";
import { spawnSync } from "node:child_process";
import process from "node:process";
import { Connection, LineSplitter, readMessage } from "../../../src/actors/control/connection.ts";
import { ConnectionLostError } from "../../../src/cli/errors.ts";
import { matchesEventFilter } from "../../../src/actors/control/event_wire.ts";
import {
  controlFolder,
  ensurePrivateFolder,
  findFreeName,
  generateClusterName,
  openSocket,
  socketPath,
  toSocketAddress,
} from "../../../src/actors/control/sockets.ts";
import { openControl } from "../../../src/cli/control/server.ts";
import { RemoteCluster } from "../../../src/cli/control/remote_cluster.ts";
import { connectToCluster, parseClusterTarget } from "../../../src/cli/control/discovery.ts";
import { eventually } from "../../support/eventually.ts";
import { ON_WINDOWS, ON_WINE } from "../../support/system.ts";
import { tempDir } from "../../support/temp_dir.ts";
import { FakeCluster } from "../fake_cluster.ts";

/** A cluster with a control socket in a folder of its own. */
async function hosted(options: { name?: string; down?: () => void } = {}) {
  const dir = await tempDir();
  const env = { XDG_RUNTIME_DIR: dir.path };
  const cluster = new FakeCluster({ folder: join(dir.path, "run"), seed: 7 });
  const control = await openControl({
    env,
    name: options.name,
    runtime: "node 26",
    cluster,
    startedAt: 0,
    down: options.down ?? (() => {}),
  });
  return {
    dir,
    env,
    cluster,
    control,
    async [Symbol.asyncDispose]() {
      await control[Symbol.asyncDispose]();
      await dir[Symbol.asyncDispose]();
    },
  };
}

describe("the control socket", () => {
  it("is accessible only to its owner, and is removed on shutdown", async () => {
    await using host = await hosted();
    const { path } = host.control;
    assert.equal(path, join(host.dir.path, "troupe", `${generateClusterName("7")}.sock`));
    if (!ON_WINDOWS) {
      assert.equal(statSync(path).mode & 0o777, 0o600);
      assert.equal(statSync(join(host.dir.path, "troupe")).mode & 0o777, 0o700);
    }
    await host.control[Symbol.asyncDispose]();
    assert.equal(existsSync(path), false);
  });

  it("is removed if the process exits immediately", async () => {
    const before = process.listeners("exit");
    await using host = await hosted();
    for (const exit of process.listeners("exit")) if (!before.includes(exit)) exit(130);
    assert.equal(existsSync(host.control.path), false);
  });

  it("lets a client inspect the cluster, inject faults and receive events", async () => {
    await using host = await hosted();
    await using remote = await RemoteCluster.connect(host.control.path);
    await remote.follow();
    assert.equal(remote.info.runtime, "node 26");
    // The time of day says nothing: this clock began in 1970.
    assert.ok(remote.now() < 3_600_000, `${remote.now()} ms`);
    assert.deepEqual(remote.peers, ["peer-1", "peer-2", "peer-3", "peer-4", "peer-5"]);
    assert.deepEqual(await remote.tracker(), { tracker: "peer-1", epoch: 1 });
    const kinds: string[] = [];
    remote.on("*", ({ kind }) => kinds.push(kind));
    assert.equal(await remote.faultCommands.crash("tracker", "throw", { hold: true }), "peer-1");
    await eventually(
      "the new tracker",
      () => remote.view().some(({ id, role }) => id === "peer-2" && role === "tracker"),
    );
    assert.equal(remote.view()[0]?.up, false);
    assert.deepEqual(kinds.slice(0, 2), ["fault.crash", "peer.down"]);
    assert.ok(host.cluster.calls.includes("crash peer-1 throw hold"));
  });

  it("delivers past and new events without duplicates or gaps", async () => {
    await using host = await hosted();
    for (let n = 1; n <= 5; n++) host.cluster.emit("peer.up", { peer: `peer-${n}` });
    await using remote = await RemoteCluster.connect(host.control.path);
    const seen: unknown[] = [];
    const reading = remote.read(
      { last: 2, kinds: ["peer.*"] },
      ({ data }) => seen.push(data["peer"]),
    );
    await reading;
    host.cluster.emit("election.win", { peer: "peer-1" });
    host.cluster.emit("peer.up", { peer: "peer-9" });
    await eventually("the event that came later", () => seen.length >= 3);
    assert.deepEqual(seen, ["peer-4", "peer-5", "peer-9"]);
  });

  it("forwards error codes and supports cancellation", async () => {
    await using host = await hosted();
    await using remote = await RemoteCluster.connect(host.control.path);
    await assert.rejects(remote.peer(1).download("nothing.txt"), { code: "not_found" });
    await assert.rejects(remote.faultCommands.crash("peer-77"), { code: "invalid_option" });
    const abort = new AbortController();
    const stopped = remote.tracker({ signal: abort.signal });
    abort.abort(new Error("enough"));
    await assert.rejects(stopped, /enough/);
  });

  it("answers invalid requests with JSON-RPC error codes", async () => {
    await using host = await hosted();
    const answers = await talk(host.control.path, [
      "nonsense",
      '{"jsonrpc":"1.0","id":1,"method":"hello"}',
      '{"jsonrpc":"2.0","id":2,"method":"constructor"}',
      '{"jsonrpc":"2.0","id":3,"method":"crash","params":{"peer":3}}',
      '{"jsonrpc":"2.0","id":4,"method":"view"}',
    ]);
    const codes = answers.map(({ id, error }) => [id, error?.code]).sort();
    assert.deepEqual(
      codes,
      [[null, -32700], [1, -32600], [2, -32601], [3, -32000], [4, undefined]].sort(),
    );
  });

  it("replaces a stale socket, but not the socket of a running process", async () => {
    await using dir = await tempDir();
    const env = { XDG_RUNTIME_DIR: dir.path };
    ensurePrivateFolder(controlFolder(env));
    const path = socketPath(controlFolder(env), "taken");
    // On Windows the pipe ends with its process, and only the file that names it stays.
    if (ON_WINDOWS) writeFileSync(path, "");
    else leaveSocket(path);
    assert.ok(existsSync(path));
    const cluster = new FakeCluster({ seed: 1 });
    const options = { env, name: "taken", runtime: "", cluster, startedAt: 0, down: () => {} };
    await using _first = await openControl(options);
    // Wine lets two servers listen on one named pipe.
    if (!ON_WINE) await assert.rejects(openControl(options), { code: "usage" });
    await using remote = await connectToCluster(env, undefined);
    assert.equal(remote.info.name, "taken");
  });

  it("rejects pending and later calls when the connection closes", async () => {
    await using dir = await tempDir();
    const path = join(dir.path, "mute.sock");
    const server = createServer((socket) => socket.once("data", () => socket.destroy()));
    await new Promise<void>((resolve) => server.listen(toSocketAddress(path), resolve));
    const connection = new Connection(await openSocket(path));
    await assert.rejects(connection.call("hello"), ConnectionLostError);
    await assert.rejects(connection.call("hello"), ConnectionLostError);
    await new Promise((resolve) => server.close(resolve));
  });

  it("returns an error for an oversized reply and keeps the connection open", async () => {
    await using dir = await tempDir();
    const path = join(dir.path, "long.sock");
    const serve = (method: string) => "x".repeat(Number(method));
    const server = createServer((socket) => void new Connection(socket, { serve }, 1_000));
    await new Promise<void>((resolve) => server.listen(toSocketAddress(path), resolve));
    const connection = new Connection(await openSocket(path));
    await assert.rejects(connection.call("1000"), /has 10\d\d characters, but the limit is 1000/);
    assert.equal(await connection.call("3"), "xxx");
    await connection.close();
    await new Promise((resolve) => server.close(resolve));
  });

  it("drops events for a slow reader and reports how many were dropped", async () => {
    await using dir = await tempDir();
    const path = join(dir.path, "slow.sock");
    const sent = 400;
    const server = createServer((socket) => {
      const connection = new Connection(socket);
      const event = "x".repeat(64 * 1024);
      for (let n = 0; n < sent; n++) connection.notifyOrDrop("event", { event });
    });
    await new Promise<void>((resolve) => server.listen(toSocketAddress(path), resolve));
    let [received, dropped] = [0, 0];
    const reader = new Connection(await openSocket(path), {
      notified(method, params) {
        if (method === "event") received++;
        else if (method === "dropped") dropped += Number(params["events"]);
      },
    });
    await eventually("every event to be here or told of", () => received + dropped === sent);
    assert.ok(dropped > 0 && received > 0, `${received} received, ${dropped} dropped`);
    await reader.close();
    await new Promise((resolve) => server.close(resolve));
  });

  it("suggests a similar cluster name, and lists the clusters if the choice is ambiguous", async () => {
    await using host = await hosted({ name: "one-otter" });
    await assert.rejects(connectToCluster(host.env, "one-oter"), /did you mean "one-otter"\?/);
    const other = new FakeCluster({ seed: 8 });
    const more = { env: host.env, name: "two", runtime: "", cluster: other, startedAt: 0 };
    await using _second = await openControl({ ...more, down: () => {} });
    await assert.rejects(
      connectToCluster(host.env, undefined),
      /2 clusters are running.*: one-otter \(in .+\), two \(in \/nowhere\)$/,
    );
  });
});

describe("socket paths and names", () => {
  it("restricts an existing socket folder to its owner", {
    skip: ON_WINDOWS && "Windows has no permission bits",
  }, async () => {
    await using dir = await tempDir();
    const folder = join(dir.path, "troupe");
    mkdirSync(folder);
    chmodSync(folder, 0o755);
    ensurePrivateFolder(folder);
    assert.equal(statSync(folder).mode & 0o777, 0o700);
  });

  it("rejects paths that are too long and invalid cluster names", () => {
    const long = (): string => socketPath(`/${"x".repeat(90)}`, "brisk-otter");
    if (ON_WINDOWS) assert.doesNotThrow(long);
    else assert.throws(long, /108 bytes long, but the limit is 103/);
    assert.throws(() => socketPath("/tmp", "../x"), { code: "usage" });
    assert.throws(() => socketPath("/tmp", ""), { code: "usage" });
    assert.equal(socketPath("/tmp", "brisk-otter"), join("/tmp", "brisk-otter.sock"));
    assert.equal(toSocketAddress("/tmp/brisk-otter.sock", "linux"), "/tmp/brisk-otter.sock");
    const pipe = toSocketAddress("C:\\temp\\brisk-otter.sock", "win32");
    assert.match(pipe, /^\\\\\.\\pipe\\troupe-[0-9a-f]{8}-brisk-otter$/);
    assert.notEqual(pipe, toSocketAddress("C:\\other\\brisk-otter.sock", "win32"));
  });

  it("derives a cluster name from the seed, and numbers duplicate names", () => {
    assert.equal(generateClusterName("4217"), generateClusterName("4217"));
    const names = new Set(
      Array.from({ length: 1_000 }, (_, seed) => generateClusterName(String(seed))),
    );
    assert.ok(names.size > 900, `${names.size} names for 1000 seeds`);
    for (const name of names) assert.match(name, /^[a-z]+-[a-z]+$/);
    assert.equal(findFreeName("a-b", new Set(["a-b", "a-b-2"])), "a-b-3");
  });

  it("parses a cluster/peer target", () => {
    assert.deepEqual(parseClusterTarget("brisk-otter/3"), { cluster: "brisk-otter", peer: "3" });
    assert.deepEqual(parseClusterTarget("tracker"), { cluster: undefined, peer: "tracker" });
    assert.deepEqual(parseClusterTarget("brisk-otter/"), {
      cluster: "brisk-otter",
      peer: undefined,
    });
    assert.deepEqual(parseClusterTarget(undefined), { cluster: undefined, peer: undefined });
  });
});

describe("the wire protocol", () => {
  it("splits lines across any chunk boundary, even inside a character", () => {
    const lines = new LineSplitter(100);
    const bytes = new TextEncoder().encode("é\r\n\nzwei\ndr");
    const seen = [...bytes].flatMap((byte) => lines.push(Uint8Array.of(byte)));
    assert.deepEqual(
      [...seen, ...lines.push(new TextEncoder().encode("ei\n"))],
      ["é", "zwei", "drei"],
    );
    assert.throws(() => lines.push(new Uint8Array(101).fill(65)), RangeError);
  });

  it("accepts only JSON-RPC 2.0 messages", () => {
    assert.deepEqual(readMessage('{"jsonrpc":"2.0","method":"cancel","params":{"id":1}}'), {
      jsonrpc: "2.0",
      method: "cancel",
      params: { id: 1 },
    });
    for (const line of ["1", "[]", "{}", '{"jsonrpc":"2.0","id":1}', "{"]) {
      assert.ok("malformed" in readMessage(line), line);
    }
  });

  it("filters events by kind and by peer", () => {
    const event = { kind: "election.win", data: { peer: "peer-2" } };
    assert.ok(matchesEventFilter({}, event));
    assert.ok(matchesEventFilter({ kinds: ["peer.up", "election.*"] }, event));
    assert.ok(!matchesEventFilter({ kinds: ["election"] }, event));
    assert.ok(!matchesEventFilter({ peers: ["peer-1"] }, event));
  });
});

/** Leaves a socket at `path` that nobody listens at, as a killed process does. */
function leaveSocket(path: string): void {
  const program = `require("node:net").createServer().listen(${
    JSON.stringify(path)
  }, () => process.kill(process.pid, "SIGKILL"))`;
  const deno = process.versions["deno"] !== undefined;
  spawnSync(process.execPath, deno ? ["eval", "--ext=cjs", program] : ["-e", program]);
}

interface Answer {
  readonly id: number | null;
  readonly error?: { readonly code: number };
}

/** Sends lines and gives as many answers. */
function talk(path: string, lines: readonly string[]): Promise<Answer[]> {
  return new Promise((resolve, reject) => {
    const socket = connect(toSocketAddress(path), () => socket.write(`${lines.join("\n")}\n`));
    let text = "";
    socket.on("error", reject);
    socket.on("data", (chunk) => {
      text += String(chunk);
      const answers = text.split("\n").slice(0, -1);
      if (answers.length < lines.length) return;
      socket.end();
      resolve(answers.map((line) => JSON.parse(line)));
    });
  });
}
