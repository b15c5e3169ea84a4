// A history that also writes each operation to the trace of its run.

import { toError } from "../../actors/mod.ts";
import { escapeTraceText, formatTraceValue } from "../../simulation/trace/format_value.ts";
import { History, type Operation } from "../../simulation/testing/history.ts";
import type { LabEventMap } from "../../p2p/cluster/events/fault_events.ts";
import type { OperationCalls } from "./operation_calls.ts";

/** The data of a `lab.operation` trace line. */
export type OperationData = LabEventMap["lab.operation"];

/** A client operation, with its outcome and the position of its trace line. */
export interface TracedOperation {
  readonly name: string;
  readonly client: string;
  readonly call: string;
  readonly begin: number;
  outcome: OperationData["outcome"];
  /** The time of the reply or the error. */
  end?: number;
  /** The sequence number of the trace line, once the line is written. */
  seq?: number;
}

/** A history that also writes the outcome of each operation to the run's trace. */
export class TracedHistory extends History {
  readonly #now: () => number;
  readonly #writeTraceLine: (data: OperationData) => number;
  readonly #traced: TracedOperation[] = [];
  readonly #calls: OperationCalls;
  #closed = false;

  /** @param note writes a trace line and returns its sequence number */
  constructor(now: () => number, note: (data: OperationData) => number, calls: OperationCalls) {
    super(now);
    this.#calls = calls;
    this.#now = now;
    this.#writeTraceLine = note;
  }

  /** All operations, including those that the history dropped because they had no effect. */
  get traced(): readonly TracedOperation[] {
    return this.#traced;
  }

  override async record<T>(
    client: string,
    name: string,
    args: readonly unknown[],
    work: () => Promise<T>,
    { mayRetry = false }: { readonly mayRetry?: boolean } = {},
  ): Promise<T> {
    const call = `${escapeTraceText(name)}(${formatTraceValue(args).slice(1, -1)})`;
    const operation: TracedOperation = {
      name,
      client,
      call,
      begin: this.#now(),
      outcome: "pending",
    };
    if (!this.#closed) this.#traced.push(operation);
    const tally = { client, count: 0, possibleEffects: 0 };
    const watched = (): Promise<T> => this.#calls.watch(tally, work);
    // A client without calls may have passed its request to other code, such as a shared queue.
    const hadNoEffect = (): boolean => tally.count > 0 ? tally.possibleEffects === 0 : !mayRetry;
    try {
      const reply = await this.recordUnless(client, name, args, watched, hadNoEffect);
      this.#settle(operation, "ok", reply === undefined ? "" : formatTraceValue(reply));
      return reply;
    } catch (thrown) {
      this.#settle(operation, "error", escapeTraceText(describeFailure(toError(thrown))));
      throw thrown;
    }
  }

  /** Sets the outcome of an operation and writes its trace line. Does nothing after `close()`. */
  #settle(operation: TracedOperation, outcome: OperationData["outcome"], result: string): void {
    if (this.#closed) return;
    const { client, call, begin } = operation;
    operation.outcome = outcome;
    if (outcome !== "pending") operation.end = this.#now();
    operation.seq = this.#writeTraceLine({
      client: escapeTraceText(String(client)),
      call,
      begin,
      outcome,
      result,
    });
  }

  /** Returns the sequence number of the trace line of an operation in this history. */
  findLine({ client, name, begin }: Operation): number | undefined {
    // Compare the start times with `<=` instead of `===`. `History` keeps its timestamps distinct,
    // so it may record a slightly later start time than the trace does.
    return this.#traced.findLast((one) =>
      one.client === client && one.name === name && one.begin <= begin
    )?.seq;
  }

  /** Traces the operations that are still pending, and stops tracing. */
  close(): void {
    for (const operation of this.#traced) {
      if (operation.seq === undefined) this.#settle(operation, "pending", "");
    }
    this.#closed = true;
  }
}

function describeFailure(error: Error): string {
  if ("isOutcomeUnknown" in error) return "outcome unknown";
  return "code" in error && typeof error.code === "string" ? error.code : error.message;
}
