// The progress bar for the runs of a scenario.

import type { RunResult } from "../../lab/run/mod.ts";
import type { LiveRegion } from "../terminal/live_region.ts";
import { formatDuration } from "../../actors/util/units.ts";

const BAR_WIDTH = 16;

/** Shows how many runs of a scenario have finished or failed, and the estimated remaining time. */
export class RunProgress implements Disposable {
  readonly #region: LiveRegion;
  readonly #name: string;
  readonly #total: number;
  readonly #startedAt = performance.now();
  #done = 0;
  #failed = 0;

  constructor(region: LiveRegion, name: string, all: number) {
    this.#region = region;
    this.#name = name;
    this.#total = all;
    this.#show();
  }

  add({ verdict }: RunResult): void {
    this.#done++;
    if (verdict === "fail") this.#failed++;
    this.#show();
  }

  #show(): void {
    this.#region.set("runs", this.text);
  }

  get text(): string {
    const filled = Math.round(this.#done / this.#total * BAR_WIDTH);
    const bar = `[${"#".repeat(filled)}${"-".repeat(BAR_WIDTH - filled)}]`;
    const spent = performance.now() - this.#startedAt;
    const left = this.#done === 0
      ? ""
      : `  eta ${formatDuration(spent / this.#done * (this.#total - this.#done))}`;
    const failed = this.#failed === 0 ? "" : `  ${this.#failed} failed`;
    return `  ${this.#name}   ${bar}  ${this.#done}/${this.#total}${failed}${left}`;
  }

  [Symbol.dispose](): void {
    this.#region.remove("runs");
  }
}
