/** OpenTelemetry for the thread that loads this, and the two functions that carry a trace to another one. */
import type { Context, Tracer } from "@opentelemetry/api";
import { context, propagation, trace } from "@opentelemetry/api";
import { NodeTracerProvider } from "@opentelemetry/sdk-trace-node";
import type { ActorContext, ActorRef } from "../../src/actor.ts";

export interface Finished {
  readonly name: string;
  readonly id: string;
  readonly parent: string | undefined;
}

/** Stands for where spans are exported to. */
export type Collector = { add(span: Finished): void; all(): Finished[] };

/** Every thread has a provider of its own. */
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

/** The options of a call to another thread, with the trace of the code that runs now. */
export function traced(): { meta: Record<string, string> } {
  const meta = {};
  propagation.inject(context.active(), meta);
  return { meta };
}

/** The trace that the request which is being served came with. */
export function callersTrace({ request }: ActorContext): Context {
  return propagation.extract(context.active(), request?.meta ?? {});
}
