import assert from "node:assert/strict";
import type { SystemEvent } from "../../src/actor.ts";
import type { ClusterOptions } from "../../src/p2p/cluster/mod.ts";
import { formatViolation, watchCluster } from "../../src/lab/election/invariants/mod.ts";

/** Checks the election's invariants while a test runs a cluster. */
export class InvariantAlarm {
  /** The listener to pass to `createCluster`. */
  readonly onEvent: (event: SystemEvent) => void;
  readonly #lines: string[] = [];

  constructor(options: ClusterOptions = {}) {
    const watch = watchCluster(options, (violation) => {
      this.#lines.push(...formatViolation(violation));
    });
    this.onEvent = (event) => {
      watch(event);
      options.onEvent?.(event);
    };
  }

  /** Throws if an invariant was violated. The error includes the evidence. */
  check(): void {
    assert.deepEqual(this.#lines, []);
  }
}
