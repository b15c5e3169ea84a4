import assert from "node:assert/strict";
import { once } from "node:events";
import type { IncomingMessage } from "node:http";
import { request } from "node:http";
import { describe, it } from "node:test";
import type { ClusterUpdate } from "../../../src/web/live/mod.ts";
import { openLivePage } from "../../../src/web/live/mod.ts";
import type { LiveCluster } from "../../../src/web/live/mod.ts";
import type { ClusterCall } from "../../../src/web/live/live_page.ts";
import { run } from "../../cli/fake_io.ts";
import { eventually } from "../../support/eventually.ts";
import { ON_WINE } from "../../support/system.ts";
import { tempDir } from "../../support/temp_dir.ts";

const HTML = "<!doctype html><script>1 + 1</script>";

/** A page of a cluster that answers with `ask`. */
async function opened(ask: ClusterCall = () => Promise.resolve("done")) {
  const peers = [{ id: "peer-1", up: true, role: "tracker", epoch: 1, tracker: "peer-1" }] as const;
  const cluster: LiveCluster = {
    now: () => 0,
    ask,
    status: () => Promise.resolve({ peers, faults: [], voters: 1, transfers: [] }),
    read(_options, _fn, begun) {
      begun(peers, 0);
      return Promise.resolve();
    },
  };
  return await openLivePage(cluster, {
    html: HTML,
    port: 0,
    play: () => Promise.resolve(HTML),
  });
}

async function asked(address: string, question: unknown): Promise<[status: number, unknown]> {
  const method = "POST";
  let answer = await fetch(`${address}ask`, { method, body: JSON.stringify(question) });
  let said = await answer.json() as { later?: number };
  while (said.later !== undefined) {
    answer = await fetch(`${address}answer?number=${said.later}`);
    said = await answer.json() as { later?: number };
  }
  return [answer.status, said];
}

/** The status of a request with headers that `fetch` does not let one choose. */
async function statusOf(address: string, headers: Record<string, string>): Promise<number> {
  const asking = request(address, { headers });
  asking.end();
  const [answer] = await once(asking, "response") as [IncomingMessage];
  answer.resume();
  return answer.statusCode ?? 0;
}

const skip = ON_WINE && "fetch() cannot connect under Wine";

describe("the web UI server", { skip }, () => {
  it("withdraws a download that its peer has not answered, and no other", async () => {
    const signals = new Map<unknown, AbortSignal>();
    await using page = await opened((_method, { name }, options) => {
      const signal = options!.signal!;
      signals.set(name, signal);
      return once(signal, "abort").then(() => signal.throwIfAborted());
    });
    const ask = (method: string, name: string) =>
      asked(page.address, { method, params: { peer: "peer-1", file: "f", name } });
    const [first, second] = [ask("peer.download", "a"), ask("peer.download", "b")];
    await eventually("both requests", () => signals.size === 2);
    await ask("withdraw", "a");
    assert.match(JSON.stringify(await first), /"code":"aborted"/);
    assert.equal(signals.get("b")!.aborted, false);
    await ask("withdraw", "b");
    await second;
  });

  it("serves the page with a policy that allows only its own scripts", async () => {
    await using page = await opened();
    const answer = await fetch(page.address);
    assert.equal(await answer.text(), HTML);
    const policy = answer.headers.get("content-security-policy") ?? "";
    // printf '1 + 1' | openssl dgst -sha256 -binary | base64
    assert.ok(
      policy.includes(
        "default-src 'none'; script-src 'sha256-cvzllEegH0iLEWnS10JnnP4waol3LWf+8Bi8/pVDH2g=';",
      ),
      policy,
    );
    assert.equal(answer.headers.get("access-control-allow-origin"), null);
  });

  it("rejects requests without the secret, from a foreign host name or from another origin", async () => {
    await using page = await opened();
    const { origin, host, port } = new URL(page.address);
    for (const path of ["", "news", "wrong/", "wrong/news"]) {
      const answer = await fetch(`${origin}/${path}`);
      assert.equal(answer.status, 403, path);
      await answer.body?.cancel();
    }
    assert.equal(await statusOf(page.address, { host }), 200);
    assert.equal(await statusOf(page.address, { host: `localhost:${port}` }), 200);
    assert.equal(await statusOf(page.address, { host: `pages.example:${port}` }), 403);
    assert.equal(await statusOf(page.address, { host, origin }), 200);
    assert.equal(await statusOf(page.address, { host, origin: "http://pages.example" }), 403);
    assert.equal(await statusOf(page.address, { host, origin: "null" }), 403);
  });

  it("redirects the URL without its final slash, against which the page's requests fail", async () => {
    await using page = await opened();
    const answer = await fetch(page.address.slice(0, -1));
    assert.deepEqual([answer.url, await answer.text()], [page.address, HTML]);
  });

  it("accepts a forwarded port, but not another origin on the same machine", async () => {
    await using page = await opened();
    for (const host of ["localhost:9000", "127.0.0.1:9000", "[::1]:9000", "localhost"]) {
      assert.equal(await statusOf(page.address, { host, origin: `http://${host}` }), 200, host);
    }
    const [host, origin] = ["localhost:9000", "http://localhost:9001"];
    assert.equal(await statusOf(page.address, { host, origin }), 403);
    assert.equal(await statusOf(page.address, { host: "localhost.pages.example:9000" }), 403);
  });

  it("merges identical read-only requests and rejects methods that are not allowed", async () => {
    const questions: string[] = [];
    await using page = await opened((method) => {
      questions.push(method);
      return Promise.resolve(questions.length);
    });
    const looks = await Promise.all(
      [1, 2, 3].map(() => asked(page.address, { method: "inspect" })),
    );
    assert.deepEqual(looks, [[200, { result: 1 }], [200, { result: 1 }], [200, { result: 1 }]]);
    for (const question of [{ method: "down" }, { method: "peer.share" }, { method: 7 }, null, 7]) {
      assert.equal((await asked(page.address, question))[0], 400, JSON.stringify(question));
    }
    assert.deepEqual(questions, ["inspect"]);
  });

  it("reports time on the cluster's clock, which stops while the computer sleeps", async () => {
    await using page = await opened();
    const timeOfDay = Date.now;
    const hour = 3_600_000;
    Date.now = () => timeOfDay() + hour;
    try {
      const { now } = await (await fetch(`${page.address}news`)).json() as ClusterUpdate;
      assert.ok(now < hour, `${now} ms after the start`);
    } finally {
      Date.now = timeOfDay;
    }
  });

  it("returns errors, answers slow requests with a ticket, and rejects oversized bodies", async () => {
    let arrive = (_result: string): void => {};
    await using page = await opened((method) =>
      method === "fault"
        ? Promise.reject(Object.assign(new Error("nobody is there"), { code: "fault" }))
        : new Promise((resolve) => arrive = resolve)
    );
    const [status, answer] = await asked(page.address, { method: "fault", params: {} });
    const error = { code: "fault", message: "nobody is there" };
    assert.deepEqual([status, answer], [200, { error }]);
    const body = '{"method":"peer.download"}';
    const late = await fetch(`${page.address}ask`, { method: "POST", body });
    assert.equal(late.status, 202);
    arrive("the file");
    const { later } = await late.json() as { later: number };
    const file = await fetch(`${page.address}answer?number=${later}`);
    assert.deepEqual(await file.json(), { result: "the file" });
    const long = await fetch(`${page.address}ask`, { method: "POST", body: "x".repeat(70_000) });
    assert.equal(long.status, 413);
    await long.body?.cancel();
  });
});

describe("troupe up --page", { skip }, () => {
  it("prints the URL, serves events and accepts faults", async () => {
    await using dir = await tempDir();
    const env = { XDG_RUNTIME_DIR: dir.path };
    let [line, stop] = ["", () => {}];
    const up = run(["up", "--page", "--no-console", "--json", "--quiet"], {
      env,
      cwd: dir.path,
      wrote: (text) => line = text,
      stopper: (end) => stop = () => end("SIGTERM"),
    });
    try {
      const address: string = await eventually("the address", () => JSON.parse(line).page);
      const [status, answer] = await asked(address, {
        method: "fault",
        params: { do: "crash", who: "tracker" },
      });
      assert.equal(status, 200, JSON.stringify(answer));
      await eventually("the next tracker", async () => {
        const { events } = await (await fetch(`${address}news`)).json() as ClusterUpdate;
        return events.some(({ kind, data }) => kind === "peer.role" && data["epoch"] === 2);
      });
      const wrong = await asked(address, { method: "fault", params: { do: "crush", who: 1 } });
      assert.match(JSON.stringify(wrong), /did you mean \\"crash\\"/);
      // From another terminal, at the same port: that is taken.
      const { port } = new URL(address);
      const second = await run(["watch", "--port", port], { env, cwd: dir.path });
      assert.match(second.stderr, /port \d+: the port is in use/);
      assert.equal(second.code, 2);
    } finally {
      stop();
      await up;
    }
    await assert.rejects(fetch(JSON.parse(line).page));
  });
});
