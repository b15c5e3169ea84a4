// Rejects the asks that are shed before they are sent, as cheaply as possible.

const RESOLVED = Promise.resolve();
let latestShed: Promise<never> | undefined;

/** Rejects after the caller has added its handler, which skips the tracking of unhandled rejections. */
export function rejectAsShed(error: Error): Promise<never> {
  latestShed = new Promise((_resolve, reject) => void RESOLVED.then(() => reject(error)));
  return latestShed;
}

/** Returns whether `answer` belongs to an ask that has just been shed. */
export function wasShed(answer: Promise<unknown>): boolean {
  return answer === latestShed;
}
