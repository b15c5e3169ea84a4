// Shows the messages of a workload's clients in the trace as they cross the clients' own links.

import { formatTraceValue } from "../../simulation/trace/format_value.ts";
import { TEST, type TraceEntry } from "../../simulation/trace/trace_recorder.ts";

/** An ask or a tell of a client. */
export interface ClientCall {
  readonly kind: "ask" | "tell";
  readonly client: string;
  readonly server: string;
  readonly method: string;
  readonly args: unknown;
}

/** A message that has entered a client's link. */
interface Passage {
  /** Calls `pass`, which takes the message from the link. A duplicate is delivered twice. */
  deliver(pass: () => void): void;
  lose(why: string): void;
}

interface TraceOutput {
  /** Returns the time on the system's clock. */
  now(): number;
  /** Called for a request that never reached the runtime. */
  onLostRequest(entry: TraceEntry): void;
  /** Called when a reply has reached its client or is lost. */
  onReply(entry: TraceEntry): void;
}

/**
 * A simulation records a client's call as a call of the main thread, between the client's links.
 * This class corrects the sender, the times and the outcome of those entries.
 */
export class ClientTrace {
  readonly #output: TraceOutput;
  readonly #clients = new Set<string | undefined>();
  /** The request that the runtime is sending now. */
  #leaving: Partial<TraceEntry> | undefined;
  /** The replies that have reached the main thread at this instant, oldest first. */
  #replies: TraceEntry[] = [];

  constructor(output: TraceOutput) {
    this.#output = output;
  }

  /** Called when the simulation records a message. */
  relabel(entry: TraceEntry): void {
    if (entry.by === TEST) Object.assign(entry, this.#leaving);
  }

  /** Called when a message arrives. Returns whether it must still cross a client's link. */
  holdBack(entry: TraceEntry): boolean {
    if (!this.#clients.has(entry.to)) return false;
    this.#replies = [...this.#replies.filter(({ came }) => came === entry.came), entry];
    return true;
  }

  sending({ kind, client: by, server: to, method, args }: ClientCall): Passage {
    this.#clients.add(by);
    const at = this.#output.now();
    let deliveries = 0;
    return {
      deliver: (pass) => {
        this.#leaving = { by, at, ...(deliveries++ > 0 && { doubled: true }) };
        try {
          pass();
        } finally {
          this.#leaving = undefined;
        }
      },
      lose: (lost) => {
        const text = `(${formatTraceValue(args).slice(1, -1)})`;
        this.#output.onLostRequest({ kind, at, came: undefined, by, to, method, text, lost });
      },
    };
  }

  receiving({ client, method }: ClientCall): Passage {
    const index = this.#replies.findIndex((each) => each.to === client && each.method === method);
    let entry = index < 0 ? undefined : this.#replies.splice(index, 1)[0];
    const end = (outcome: Partial<TraceEntry>): void => {
      if (entry !== undefined) this.#output.onReply(Object.assign(entry, outcome));
      entry = undefined;
    };
    return {
      deliver: (pass) => {
        end({ came: this.#output.now() });
        pass();
      },
      lose: (lost) => end({ came: undefined, lost }),
    };
  }
}
