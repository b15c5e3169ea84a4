// Measures the time from the commit of a short SQL transaction to the start of its message.

import { setTimeout as sleep } from "node:timers/promises";
import pg from "pg";
import type { Row } from "../../harness/section.ts";
import { Service } from "../sent_messages/service.ts";
import { median } from "../../../test/support/statistics.ts";

const TRANSACTIONS = 200;
const IDLE_MS = 5;

/** Three connected replicas share this process. Each transaction sends to another key. */
export async function measureCommitLatency(): Promise<Row[]> {
  await using service = await Service.create("PostgreSQL");
  const first = await service.startReplicas();

  const client = new pg.Client({ host: "127.0.0.1", port: service.server!.port, user: "postgres" });
  await client.connect();
  const samples: number[] = [];
  try {
    await client.query("CREATE TABLE payments (account int)");
    for (let key = 0; key < TRANSACTIONS; key++) {
      await client.query("BEGIN");
      await client.query("INSERT INTO payments VALUES ($1)", [key]);
      const account = first.registry.via<{ credit(): void }>(`account/${key}`);
      await account.with({ transaction: client }).send.credit();
      const committedAt = performance.now();
      await client.query("COMMIT");
      await service.waitForCredits(key + 1);
      samples.push(service.creditedAt - committedAt);
      await sleep(IDLE_MS);
    }
  } finally {
    await client.end();
  }
  const name = "from a SQL transaction's COMMIT to the method, 3 idle replicas";
  return [{ name, unit: "ms", value: median(samples), samples }];
}
