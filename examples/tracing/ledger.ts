/** The pool's tasks. Each task runs in a child of its caller's span. */
import type { ActorDefinition, ActorRef } from "../../src/mod.ts";
import { actor } from "../../src/mod.ts";
import type { Collector } from "./otel.ts";
import { startTracing, traceOf } from "./otel.ts";

export type Ledger = {
  count(customer: string): number;
  orders(customer: string, count: number): AsyncGenerator<string>;
};

const ledger: ActorDefinition<ActorRef<Collector>, Ledger> = actor(
  (ctx, collector: ActorRef<Collector>): Ledger => {
    const tracer = startTracing(collector);
    return {
      count(customer) {
        const span = tracer.startSpan(
          `pool: count for ${customer}`,
          {},
          traceOf(ctx.request?.meta),
        );
        span.end();
        return customer.length;
      },
      async *orders(customer, count) {
        const span = tracer.startSpan(
          `stream: orders of ${customer}`,
          {},
          traceOf(ctx.request?.meta),
        );
        try {
          for (let n = 1; n <= count; n++) yield `order ${n}\n`;
        } finally {
          span.end();
        }
      },
    };
  },
);

export default ledger;
