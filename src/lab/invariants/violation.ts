import type { Occurrence } from "./observed.ts";

/** A broken invariant, with the events that prove it. */
export interface Violation {
  /** `I1` to `I10`: see src/lab/invariants/. */
  readonly invariant: string;
  readonly message: string;
  /** Two with the same are one violation, and the later one knows more of it. */
  readonly key?: string;
  /** In the order they were seen. */
  readonly evidence: readonly Occurrence[];
}

/** A violation as lines of text: what is broken, then the events. */
export function violationLines({ invariant, message, evidence }: Violation): string[] {
  return [`${invariant}: ${message}`, ...evidence.map(occurrenceLine)];
}

function occurrenceLine({ at, peer, event }: Occurrence): string {
  const { kind, ...rest } = event;
  const facts = Object.entries(rest).map(([name, value]) =>
    `${name} ${Array.isArray(value) ? value.join("+") : String(value)}`
  );
  return `  ${at.toFixed(3).padStart(12)} ms  ${peer}  ${kind}  ${facts.join(", ")}`.trimEnd();
}
