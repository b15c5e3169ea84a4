/** OpenTelemetry setup for one thread, and helpers that propagate a trace between threads. */
import type { Context, Tracer } from "@opentelemetry/api";
import { context, propagation, trace } from "@opentelemetry/api";
import { NodeTracerProvider } from "@opentelemetry/sdk-trace-node";
import type { ActorRef } from "../../src/mod.ts";

export interface Finished {
  readonly name: string;
  readonly id: string;
  readonly parent: string | undefined;
}

/** A stand-in for a tracing backend that receives finished spans. */
export type Collector = { add(span: Finished): void; all(): Finished[] };

/** Registers a tracer provider for the current thread. Each thread needs its own provider. */
export function startTracing(collector: ActorRef<Collector>): Tracer {
  new NodeTracerProvider({
    spanProcessors: [{
      onStart() {},
      onEnd(span) {
        const { name, parentSpanContext } = span;
        collector.tell.add({
          name,
          id: span.spanContext().spanId,
          parent: parentSpanContext?.spanId,
        });
      },
      forceFlush: () => Promise.resolve(),
      shutdown: () => Promise.resolve(),
    }],
  }).register();
  return trace.getTracer("example");
}

/** Returns call options that carry the active trace to another thread. */
export function traced(): { meta: Record<string, string> } {
  const meta = {};
  propagation.inject(context.active(), meta);
  return { meta };
}

/** Extracts a trace from `meta` or from HTTP headers. */
export function traceOf(carrier: object = {}): Context {
  return propagation.extract(context.active(), carrier);
}
