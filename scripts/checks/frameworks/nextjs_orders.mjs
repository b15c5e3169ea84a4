// Adds a refusal, a job and a slow route to the recipe for Next.js, and checks them around a signal.
import assert from "node:assert/strict";
import { appendFileSync } from "node:fs";
import { eventually } from "../../../dist/test/support/eventually.js";

const ORDERS = `
import { once } from "node:events";
import { setTimeout } from "node:timers/promises";
import { actor, keyed, type KeyedStorage, Refusal, reviveError } from "troupe";

export class OutOfStock extends Refusal {
  readonly code = "out_of_stock";
}
export class Forbidden extends Refusal {
  readonly code = "forbidden";
}
reviveError({ OutOfStock, Forbidden });

const order = actor((ctx) => {
  const shipment = ctx.job("shipment", {
    async run() {
      const requestsFinished = once(process, "requests finished");
      process.emit("job started" as never);
      await requestsFinished;
      await setTimeout(500);
    },
    done: () => console.log("[job finished]"),
  });
  return {
    buy(): void {
      throw new OutOfStock("None left");
    },
    ship: () => shipment.start(),
    ping: () => "pong",
    logStop: () => void ctx.onTerminate(() => console.log("[stopped]", String(process.pid))),
  };
});

export const createChild = (storage: KeyedStorage) =>
  keyed({ name: "orders", start: order, storage, shutdown: 10_000 });
`;

/** Returns code that the page and the route share. Each has its own copy of the error classes. */
const importOrders = (lib) => `
import { extra } from "${lib}/actors";
import { Forbidden, OutOfStock } from "${lib}/orders";
import { getSystem } from "${lib}/system";

const getOrder = async () => (await getSystem()).registry.via(extra, "a").ask;
const buy = async () =>
  (await getOrder()).buy().then(
    () => "bought",
    (error) => error instanceof Forbidden ? "forbidden" : error instanceof OutOfStock ? "out of stock" : "unknown",
  );
`;

export const ORDER_FILES = {
  "lib/orders.ts": ORDERS,
  "app/layout.tsx": `
    export default function Layout({ children }: { children: React.ReactNode }) {
      return <html><body>{children}</body></html>;
    }`,
  "app/shop/page.tsx": `${importOrders("../../lib")}
    import { connection } from "next/server";
    export default async function Page() {
      await connection();
      return <p>{await buy()}</p>;
    }`,
  "app/endless/route.ts": `
    export const GET = () =>
      new Response(new ReadableStream({ start: (controller) => controller.enqueue(Uint8Array.of(10)) }));`,
  "app/pid/route.ts": `${importOrders("../../lib")}
    export const GET = () => Response.json(process.pid);
    export const POST = async () => (await getOrder()).logStop().then(GET);`,
  "app/order/route.ts": `${importOrders("../../lib")}
    import { once } from "node:events";
    import { setTimeout } from "node:timers/promises";
    import { after } from "next/server";

    export const GET = async () => new Response(await buy());

    /** Sends its headers once the job runs, and finishes a second after the signal. */
    export async function POST() {
      const order = await getOrder();
      const signal = once(process, "SIGTERM");
      await Promise.all([once(process, "job started"), order.ship()]);
      after(async () => {
        await setTimeout(500);
        console.log("[after finished]", await order.ping());
        process.emit("requests finished" as never);
      });
      const encode = (text: string) => new TextEncoder().encode(text);
      return new Response(new ReadableStream({
        async start(controller) {
          controller.enqueue(encode("slow "));
          await signal;
          await setTimeout(1_000);
          controller.enqueue(encode(await order.ping()));
          controller.close();
        },
      }));
    }`,
};

/** Checks the refusal. In production, also starts a request and a job that outlast the signal. */
export async function startOrder(url, isDev, folder) {
  const get = async (path) => await (await fetch(url + path)).text();
  assert.equal(await get("/order"), "out of stock");
  assert.match(await get("/shop"), /<p>out of stock<\/p>/);
  assert.equal(await get("/order"), "out of stock");
  // `next dev` closes open connections on a signal.
  if (isDev) return await editConfiguration(url, folder);
  const response = await fetch(`${url}/order`, { method: "POST" });
  const body = response.text().catch((error) => error);
  return async (output) => {
    assert.equal(await body, "slow pong");
    assert.match(output, /\[after finished\] pong[^]*\[job finished\]/);
  };
}

/** Opens a response that only the recipe's deadline ends. */
export async function startEndlessResponse(url) {
  const cut = assert.rejects((await fetch(`${url}/endless`)).text());
  return () => cut;
}

/** Makes `next dev` exit without a signal, and checks that the key stops gracefully. */
async function editConfiguration(url, folder) {
  const readPid = async (method) => await (await fetch(`${url}/pid`, { method })).json();
  const pid = await readPid("POST");
  appendFileSync(`${folder}/next.config.ts`, "\n");
  const patience = { timeoutMs: 120_000, intervalMs: 200 };
  await eventually("a new server", async () => await readPid("GET") !== pid, patience);
  return (output) => assert.ok(output.includes(`[stopped] ${pid}`));
}
