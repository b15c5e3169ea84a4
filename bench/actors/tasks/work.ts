/** The task functions that all pools in the benchmark run. */
const PAGE_BYTES = 4_096;

/** A trivial task, so that the benchmark measures only the round trip. */
export function small(n: number): number {
  return n + 1;
}

/** A small record, similar to a row from a database query. */
export interface Item {
  readonly id: number;
  readonly name: string;
  readonly price: number;
}

/** Returns `count` small objects, to measure the cost of cloning a large result. */
export function objects(count: number): Item[] {
  return Array.from({ length: count }, (_, id) => ({ id, name: `item ${id}`, price: id / 4 }));
}

/** Writes to each page of `bytes`. */
export function large(bytes: ArrayBuffer): ArrayBuffer {
  const view = new Uint8Array(bytes);
  for (let i = 0; i < view.length; i += PAGE_BYTES) view[i]! += 1;
  return bytes;
}
