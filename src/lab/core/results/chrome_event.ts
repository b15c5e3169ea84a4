// The trace format that chrome://tracing and Perfetto read.

/** One event of the Chrome trace format; `ts` and `dur` in microseconds. */
export interface ChromeEvent {
  readonly name: string;
  readonly cat: string;
  /** The event type: `X` slice, `s` flow start, `f` flow end, `i` instant, `M` metadata. */
  readonly ph: "X" | "s" | "f" | "i" | "M";
  readonly pid: number;
  readonly tid: number;
  readonly ts: number;
  readonly dur?: number;
  readonly id?: number;
  /** The binding point of a flow end. `e` binds the flow to the enclosing slice. */
  readonly bp?: "e";
  /** The scope of an instant event: `t` for one thread, `g` for global. */
  readonly s?: "t" | "g";
  readonly args?: Readonly<Record<string, unknown>>;
}
