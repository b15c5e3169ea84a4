// The HTTP service that the jobs of the trial call. It compares its payments with their records.

import { once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import type { Database } from "../databases/databases.ts";

const READ_ENDINGS = "SELECT value::json FROM troupe_entries WHERE collection = 'endings'";
const MAX_REPLY_MS = 100;

/** What `done` or `failed` stores. A rejected payment has no receipt. */
export type Ending = readonly [transfer: string, receipt: string | null];

export class Bank implements Disposable {
  /** The number of requests whose idempotency key the bank had already seen. */
  repeated: number = 0;
  /** The highest number of requests that were in progress at once, including abandoned requests. */
  mostOpen: number = 0;
  #open = 0;
  /** The arrival times of all requests. */
  readonly #arrivals: number[] = [];
  /** By idempotency key. */
  readonly #decisions = new Map<string, Ending>();
  readonly #server = createServer((request, response) => void this.#pay(request, response));
  readonly #listening = once(this.#server.listen(0, "127.0.0.1"), "listening");

  get jobs(): number {
    return this.#decisions.size;
  }

  /** Returns the highest number of requests that arrived within any `ms` milliseconds. */
  countMostWithin(ms: number): number {
    let [first, most] = [0, 0];
    for (const [last, time] of this.#arrivals.entries()) {
      while (time - this.#arrivals[first]! >= ms) first++;
      most = Math.max(most, last - first + 1);
    }
    return most;
  }

  async url(): Promise<string> {
    await this.#listening;
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  /** Rejects 5% of the payments, and loses 10% of the replies after it has acted. */
  async #pay({ url, headers }: IncomingMessage, response: ServerResponse): Promise<void> {
    this.#arrivals.push(performance.now());
    this.mostOpen = Math.max(this.mostOpen, ++this.#open);
    const key = headers["idempotency-key"] as string;
    if (this.#decisions.has(key)) this.repeated++;
    else {
      this.#decisions.set(key, [
        url!.slice(1),
        Math.random() < 0.05 ? null : crypto.randomUUID(),
      ]);
    }
    const [, receipt] = this.#decisions.get(key)!;
    await sleep(Math.random() * MAX_REPLY_MS);
    this.#open--;
    if (Math.random() < 0.1) response.destroy();
    else response.writeHead(receipt === null ? 402 : 200).end(receipt ?? "");
  }

  /** Returns the problems after all jobs have ended. Each of `transfers` has started one job. */
  async checkStored(database: Database, transfers: readonly string[]): Promise<string[]> {
    const problems: string[] = [];
    const unpaid = new Set(transfers);
    const unrecorded = new Map(this.#decisions.values());
    for (const [id] of this.#decisions.values()) {
      if (!unpaid.delete(id)) problems.push(`${id} was paid twice, or without a saved job`);
    }
    for (const { value } of await database.run(READ_ENDINGS) as { value: Ending }[]) {
      const [id, receipt] = value;
      if (unrecorded.get(id) !== receipt) problems.push(`the job of ${id} ended twice or wrongly`);
      unrecorded.delete(id);
    }
    for (const id of unpaid) problems.push(`the job of ${id} never ran`);
    for (const id of unrecorded.keys()) problems.push(`the payment of ${id} was not recorded`);
    return problems;
  }

  [Symbol.dispose](): void {
    this.#server.close();
    this.#server.closeAllConnections();
  }
}
