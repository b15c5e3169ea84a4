import assert from "node:assert/strict";
import { test } from "node:test";
import { startDatabase } from "../../support/databases/databases.ts";
import { QueueReports } from "../../../src/actors/control/queue_reports.ts";
import { QUEUE_META } from "../../../src/actors/key_protocol/queues.ts";
import { listKeyProblems } from "../../../src/actors/observer/durable_keys.ts";
import { needs } from "../../distributed/singleton/databases/requirement.ts";
import { eventually } from "../../support/eventually.ts";
import { createSandbox, type Sandbox } from "./processes.ts";

const PROGRAM = "./fixtures/queues.ts";
const CAUSES = [
  "mail: the queue is paused (50 waiting, 0 running, oldest wait",
  "sms: the queue is at its rate limit (40 waiting, 0 running, oldest wait",
  "model: the queue has spent its budget (47 waiting, 0 running, oldest wait",
  "video: the queue is at its concurrency limit (47 waiting, 3 running, oldest wait",
  "crawler: the queue holds back the groups that have jobs (49 waiting, 0 running, oldest wait",
];

/** Waits until the tree begins with the causes, and names no problem of the healthy queue. */
async function expectCauses(sandbox: Sandbox, program: string): Promise<void> {
  let stdout = "";
  await eventually(`the causes in the tree of ${program}`, async () => {
    ({ stdout } = await sandbox.troupe("tree", program));
    const lines = stdout.split("\n");
    return CAUSES.every((cause, index) => lines[index]?.startsWith(cause)) &&
      !/^healthy:/m.test(stdout);
  }).catch((cause) => assert.fail(`${cause.message}:\n${stdout}`));
}

test("tree begins with the cause of each queue's backlog, also after a restart", async () => {
  await using sandbox = await createSandbox();
  const first = await sandbox.start(PROGRAM, ["queues.db", "plant"]);
  await expectCauses(sandbox, "queues");
  first.child.kill("SIGKILL");
  await first.exited;
  await sandbox.start(PROGRAM, ["queues.db"]);
  await expectCauses(sandbox, "queues");
});

test("each replica shows the queues that run on other replicas", needs("postgres"), async () => {
  await using database = await startDatabase("postgres");
  await using sandbox = await createSandbox();
  await sandbox.start(PROGRAM, [`${database.port}`]);
  await sandbox.start(PROGRAM, [`${database.port}`, "plant"]);
  for (const program of ["queues", "queues-2"]) await expectCauses(sandbox, program);
});

test("a queue that does not reply is named, and gets one request from all viewers", async () => {
  const requests = [];
  const status = () => new Promise((_resolve, reject) => requests.push(reject));
  const registry = {
    list: ({ name }) => Promise.resolve([{ meta: { [QUEUE_META]: name === "mail" } }]),
    via: () => ({ with: () => ({ ask: { status } }) }),
  };
  const rows = ["mail", "order"].map((keyed) => ({ id: keyed, durable: { keyed } }));
  const reports = new QueueReports();
  async function read(): Promise<string[]> {
    const queues = await reports.read(registry, rows);
    return listKeyProblems({ actors: [], queues, time: 0 }).map(({ keyed, text }) =>
      `${keyed}: ${text}`
    );
  }
  for (const lines of [...await Promise.all([read(), read()]), await read()]) {
    assert.deepEqual(lines, ["mail: the queue is slow to report its status"]);
  }
  assert.equal(requests.length, 1);
  requests[0](new Error("timed out"));
  await eventually("the error", async () => /does not report .* timed out/.test((await read())[0]));
});
