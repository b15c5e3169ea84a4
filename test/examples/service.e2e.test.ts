import assert from "node:assert/strict";
import { once } from "node:events";
import type { ClientRequest, IncomingMessage } from "node:http";
import { request } from "node:http";
import { connect } from "node:net";
import { test } from "node:test";
import type { RunningService } from "../support/service/running.ts";
import { createTestImage, runLoadTest, startService } from "../support/service/running.ts";
import { eventually } from "../support/eventually.ts";

async function statusOf({ url }: RunningService, path: string, body?: string): Promise<number> {
  const response = await fetch(`${url}${path}`, body === undefined ? {} : { method: "POST", body });
  await response.arrayBuffer();
  return response.status;
}

/**
 * A request for a thumbnail that the service has begun with, and whose picture is still to be sent.
 */
async function begun(service: RunningService): Promise<ClientRequest> {
  const admitted = (): Promise<unknown> => service.metric('troupe_handled_total{actor="quota"}');
  const before = await admitted();
  const headers = { "content-length": createTestImage(8).length };
  const open = request(`${service.url}/thumbnail`, { method: "POST", headers, agent: false });
  open.write(createTestImage(8).slice(0, 5));
  await eventually("it is admitted", async () => await admitted() !== before);
  return open;
}

test("the service answers every request while threads crash, and finishes open requests on SIGTERM", async () => {
  await using service = await startService({ THREADS: 2, PER_SECOND: 100_000 });
  let [over, crashes] = [false, 0];
  const loads = (async () => {
    do {
      const { right, others, lost } = await runLoadTest(service, 500);
      // A task that is cut off twice is not tried a third time.
      assert.deepEqual([right + (others[503] ?? 0), lost], [500, 0]);
      assert.ok(right > 490);
    } while (crashes < 3);
  })().finally(() => over = true);
  const whole = async (): Promise<boolean> =>
    await service.metric("troupe_pool_ready_threads") === 2;
  for (; crashes < 3 && !over; crashes++) {
    assert.ok(await service.crash());
    await eventually("the thread is back", whole);
  }
  await loads;
  assert.ok(await service.metric("http_request_duration_seconds_sum") > 0);

  const open = await begun(service);
  service.terminate();
  await eventually(
    "it is not ready",
    () => statusOf(service, "/ready").then((status) => status === 503, () => true),
  );
  const [response] = await once(open.end(createTestImage(8).slice(5)), "response") as [
    IncomingMessage,
  ];
  assert.equal(response.resume().statusCode, 200);
  assert.equal(await service.ended, 0);
});

test("the service rejects bad requests, counts disconnects and exits when its supervisors give up", async () => {
  await using service = await startService({
    THREADS: 1,
    MAX_QUEUE: 0,
    MAX_BYTES: 100,
    PER_SECOND: 1_000,
  });
  const asked: [path: string, body: string | undefined, status: number][] = [
    ["/health", undefined, 200],
    ["/ready", undefined, 200],
    ["/other", undefined, 404],
    ["/thumbnail", createTestImage(8), 200],
    ["/thumbnail?width=0", createTestImage(8), 400],
    ["/thumbnail", createTestImage(10), 413],
    ["/thumbnail", "GIF89a", 422],
  ];
  for (const [path, body, status] of asked) {
    assert.equal(await statusOf(service, path, body), status, path);
  }

  (await begun(service)).on("error", () => {}).destroy();
  await eventually(
    "it is counted",
    async () => await service.metric('http_responses_total{status="499"}') === 1,
  );

  await eventually("a full pool refuses", async () => {
    const all = Array.from(
      { length: 20 },
      () => statusOf(service, "/thumbnail", createTestImage(8)),
    );
    return (await Promise.all(all)).includes(503);
  });
  service.exhaust();
  assert.equal(await service.ended, 1);
});

test("the service supports HEAD, and serves an idle keep-alive connection after SIGTERM", async () => {
  await using service = await startService({ THREADS: 1 });
  const address = { host: "127.0.0.1", port: Number(new URL(service.url).port) };
  const socket = connect(address).setEncoding("utf8");
  const chunks = socket[Symbol.asyncIterator]();
  const head = async (): Promise<string> => {
    socket.write("HEAD /health HTTP/1.1\r\nHost: localhost\r\n\r\n");
    return (await chunks.next()).value ?? "the connection was closed";
  };
  assert.match(await head(), /^HTTP\/1\.1 200 [^]*\r\n\r\n$/);

  service.terminate();
  await eventually("new connections are refused", async () => {
    const probe = connect(address);
    return await once(probe, "connect").then(() => void probe.destroy(), () => true);
  });
  assert.match(await head(), /^HTTP\/1\.1 200 [^]*connection: close/i);
  socket.destroy();
  assert.equal(await service.ended, 0);
});
