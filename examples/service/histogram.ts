/** A Prometheus histogram of durations. */

/** The upper bounds of the buckets, in seconds. */
const BOUNDS = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, Infinity];

export class Histogram {
  readonly #buckets = BOUNDS.map((bound) => ({ bound, count: 0 }));
  #sum = 0;

  observe(seconds: number): void {
    this.#sum += seconds;
    for (const bucket of this.#buckets) if (seconds <= bucket.bound) bucket.count++;
  }

  format(name: string, help: string): string {
    return [
      `# HELP ${name} ${help}`,
      `# TYPE ${name} histogram`,
      ...this.#buckets.map(({ bound, count }) =>
        `${name}_bucket{le="${bound === Infinity ? "+Inf" : bound}"} ${count}`
      ),
      `${name}_sum ${this.#sum}`,
      `${name}_count ${this.#buckets.at(-1)!.count}`,
      "",
    ].join("\n");
  }
}
