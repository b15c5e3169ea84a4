// Asks the job queues of an observed system for their status. Only a queue's key knows it, and that
// key may not have started yet, or may run on another replica.

import type { QueueStatus } from "../job_queue.ts";
import { QUEUE_KEY, QUEUE_META } from "../key_protocol/queues.ts";
import type { Registry } from "../mod.ts";
import type { ActorRow, QueueReport } from "../observer/protocol.ts";
import { errorMessage } from "../util/is_error.ts";

/** How long a snapshot waits for a new request. */
const WAIT_MS = 1_000;
const REQUEST_TIMEOUT_MS = 5_000;
/** While a request is open, an older report than this is not shown. */
const MAX_AGE_MS = 10_000;

interface Child {
  readonly name: string;
  /** Undefined until the registry has replied. */
  isQueue?: boolean | undefined;
  latest?: { readonly report: QueueReport; readonly at: number };
  request?: Promise<void> | undefined;
}

/** Each queue has at most one open request, however many viewers there are. */
export class QueueReports {
  /** The durable children, by the ID of their storage's actor. */
  #children = new Map<string | undefined, Child>();

  /** Returns the latest reports of the queues among `actors`. Never rejects. */
  async read(registry: Registry, actors: readonly ActorRow[]): Promise<QueueReport[]> {
    const known = this.#children;
    this.#children = new Map();
    for (const { id, durable } of actors) {
      if (durable !== undefined) this.#children.set(id, known.get(id) ?? { name: durable.keyed });
    }
    const children = [...this.#children.values()].filter(({ isQueue }) => isQueue !== false);
    await Promise.all(children.map((child) => child.request ??= refresh(registry, child)));
    return children.filter(({ isQueue }) => isQueue).map(({ name, latest }) =>
      latest !== undefined && performance.now() - latest.at < MAX_AGE_MS ? latest.report : { name }
    );
  }
}

/** Resolves when the report is current, or after `WAIT_MS`. The request continues. */
function refresh(registry: Registry, child: Child): Promise<void> {
  const { name } = child;
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, WAIT_MS);
    void askStatus(registry, child).catch((error) => ({ name, error: errorMessage(error) }))
      .then((report) => {
        child.latest = { report, at: performance.now() };
        child.request = undefined;
        clearTimeout(timer);
        resolve();
      });
  });
}

async function askStatus(registry: Registry, child: Child): Promise<QueueReport> {
  const { name } = child;
  if (child.isQueue === undefined) {
    const [entry] = await registry.list({ name });
    child.isQueue = entry && entry.meta[QUEUE_META] === true;
  }
  if (!child.isQueue) return { name };
  const queue = registry.via<{ status(): QueueStatus }>(`${name}/${QUEUE_KEY}`);
  return { name, status: await queue.with({ timeout: REQUEST_TIMEOUT_MS }).ask.status() };
}
