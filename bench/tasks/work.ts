/** The same tasks for all pools. */
const PAGE = 4_096;

/** Nothing to speak of: what is measured is the way there and back. */
export function small(n: number): number {
  return n + 1;
}

/** A row as a query gives it. */
export interface Item {
  readonly id: number;
  readonly name: string;
  readonly price: number;
}

/** So many small objects. */
export function objects(count: number): Item[] {
  return Array.from({ length: count }, (_, id) => ({ id, name: `item ${id}`, price: id / 4 }));
}

/** Writes to each page of `bytes`. */
export function large(bytes: ArrayBuffer): ArrayBuffer {
  const view = new Uint8Array(bytes);
  for (let i = 0; i < view.length; i += PAGE) view[i]! += 1;
  return bytes;
}
