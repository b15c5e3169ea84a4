/** A crawler that limits its requests to each host. */
import {
  actor,
  type ActorDefinition,
  type JobQueue,
  jobQueue,
  type KeyedStorage,
  refuse,
} from "../../src/mod.ts";

export interface Crawl {
  add(url: string): void;
  /** Returns the page's HTTP status or the last error, or undefined until the visit has ended. */
  result(url: string): Promise<number | string | undefined>;
}

async function fetchStatus(url: string, signal: AbortSignal): Promise<number> {
  // A redirect would bypass the limit of the other host.
  const response = await fetch(url, { signal, redirect: "manual" });
  await response.body?.cancel();
  if (response.status !== 429 && response.status < 500) return response.status;
  const error = new Error(`${url} replied with status ${response.status}`);
  const seconds = Number(response.headers.get("retry-after"));
  throw seconds > 0 ? Object.assign(error, { retryAfter: 1_000 * seconds }) : error;
}

/** A URL is the ID of its result, and an ID can have at most 1,024 bytes. */
function checkUrl(url: string): string {
  const isValid = URL.canParse(url) && new TextEncoder().encode(url).length <= 1_024;
  return isValid ? url : refuse("The URL is invalid or too long.");
}

export const createHostQueue = (storage: KeyedStorage): JobQueue =>
  jobQueue({
    name: "hosts",
    storage,
    concurrency: 50,
    perGroup: { concurrency: 1, rate: { max: 1, per: 1_000 } },
    retryAfterPauses: "group",
  });

export const createCrawl = (hosts: JobQueue): ActorDefinition<string, Crawl> =>
  actor((ctx) => {
    const results = ctx.entries<number | string>("results");
    const visit = ctx.job("visit", {
      queue: hosts,
      concurrency: Infinity,
      group: (url: string) => new URL(url).host,
      run: (url, { signal }) => fetchStatus(url, signal),
      done: (status, url) => results.set(url, status),
      failed: (error, url) => results.set(url, error.message),
      timeout: 10_000,
      maxAttempts: 5,
    });
    return {
      add: (url: string) => visit.start(checkUrl(url)),
      result: (url: string) => results.get(checkUrl(url)),
    };
  });
