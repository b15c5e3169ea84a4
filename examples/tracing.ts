/**
 * Propagates one OpenTelemetry trace per request across HTTP, an actor, a worker pool, a stream, a
 * durable message, a job and its outgoing call. Within a thread, the async context carries the trace
 * automatically. Between threads and through the database, the trace is passed in `meta`.
 */
import { context } from "@opentelemetry/api";
import { EventEmitter, once } from "node:events";
import { createServer, type Server } from "node:http";
import type { AddressInfo } from "node:net";
import { pipeline } from "node:stream/promises";
import {
  actor,
  createPool,
  createSystem,
  fromModule,
  keyed,
  moduleUrl,
  sqliteStorage,
  supervisor,
} from "../src/mod.ts";
import type ledger from "./tracing/ledger.ts";
import type { Collector, Finished } from "./tracing/otel.ts";
import { startTracing, traced, traceOf } from "./tracing/otel.ts";

/** A stand-in for another service, which continues the traces of its callers. */
const mailService = createServer((request, response) => {
  tracer.startSpan(`mail service: POST ${request.url}`, {}, traceOf(request.headers)).end();
  response.end();
});
const mailUrl = await listen(mailService);

const inbox = new EventEmitter();
const mailers = keyed({
  name: "mailer",
  storage: sqliteStorage(":memory:"),
  start: actor((ctx, customer: string) => {
    const post = async (signal: AbortSignal): Promise<void> => {
      const headers = traced().meta;
      const response = await fetch(`${mailUrl}/${customer}`, { method: "POST", headers, signal });
      await response.text();
    };
    // `meta` is stored with the message and the job, so the trace continues even in another process.
    const mail = ctx.job("mail", {
      run: (_input: undefined, { meta, signal }) =>
        context.with(traceOf(meta), () => inSpan(`job: mail to ${customer}`, () => post(signal))),
      done: () => inbox.emit(customer),
    });
    return {
      welcome(): void {
        tracer.startSpan(`send: welcome for ${customer}`, {}, traceOf(ctx.request?.meta)).end();
        mail.start();
      },
    };
  }),
});

await using system = await createSystem({ root: supervisor({}, [mailers]), onGiveUp: "exit" });
const collector = await system.spawn(
  actor((): Collector => {
    const spans: Finished[] = [];
    return { add: (span) => void spans.push(span), all: () => spans };
  }),
  undefined,
);
const tracer = startTracing(collector);

async function listen(server: Server): Promise<string> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Runs `work` in a child of the active span. */
function inSpan<T>(name: string, work: () => Promise<T>): Promise<T> {
  return tracer.startActiveSpan(name, (span) => work().finally(() => span.end()));
}

const module = fromModule<typeof ledger>(moduleUrl("./tracing/ledger.ts", import.meta.url));
await using pool = await createPool(system, module, collector, { size: 1 });
const accounts = await system.spawn(
  actor(() => ({
    open: (customer: string) =>
      inSpan(`actor: account of ${customer}`, () => pool.with(traced()).ask.count(customer)),
  })),
  undefined,
);

const served: Promise<void>[] = [];
const server = createServer((request, response) => {
  const customer = (request.url ?? "").slice(1);
  const serve = async (): Promise<void> => {
    const count = await accounts.ask.open(customer);
    await system.registry.via(mailers, customer).with(traced()).send.welcome();
    await pipeline(await pool.with(traced()).ask.orders(customer, count), response);
  };
  const clients = traceOf(request.headers);
  served.push(context.with(clients, () => inSpan(`server: GET /${customer}`, serve)));
});
const url = await listen(server);

// Send two concurrent requests. They share one actor and one worker thread.
await Promise.all(["ann", "ben"].map((customer) =>
  inSpan(`client: ${customer}`, async () => {
    const welcomed = once(inbox, customer);
    const response = await fetch(`${url}/${customer}`, { headers: traced().meta });
    await response.text();
    await welcomed;
  })
));
await Promise.all(served);
server.close();
mailService.close();

const spans = (await collector.ask.all()).sort((a, b) => a.name.localeCompare(b.name));
function print(parent: string | undefined, indent: string): void {
  for (const { name, id } of spans.filter((span) => span.parent === parent)) {
    console.log(indent + name);
    print(id, `${indent}  `);
  }
}
print(undefined, "");
