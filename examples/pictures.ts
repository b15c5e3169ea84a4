/**
 * Processes images in a worker pool. Pixel buffers are transferred instead of copied, and a long
 * task is cancelled while other tasks continue.
 */
import { createPool, createSystem, fromModule, moduleUrl } from "../src/mod.ts";
import type processor from "./pictures/processor.ts";

const WIDTH = 640;
const HEIGHT = 480;

/** Creates an image that is filled with one shade of grey. */
function picture(grey: number): ArrayBuffer {
  return new Uint8Array(WIDTH * HEIGHT).fill(grey).buffer;
}

const module = fromModule<typeof processor>(moduleUrl("./pictures/processor.ts", import.meta.url));
await using system = await createSystem();
await using pool = await createPool(system, module, { width: WIDTH }, { size: 2 });

const greys = [0, 50, 100, 150, 200, 250];
const inverted = await Promise.all(greys.map(async (grey) => {
  const pixels = picture(grey);
  const result = pool.with({ transfer: [pixels] }).ask.invert(pixels);
  if (pixels.byteLength > 0) throw new Error("The buffer was not transferred");
  const { pixels: after } = await result;
  return new Uint8Array(after)[0];
}));
console.log(`Inverted: ${inverted.join(", ")}`);

// This task runs until it is cancelled. The other thread keeps working meanwhile.
const enough = new AbortController();
const pixels = picture(128);
const endless = pool.with({ transfer: [pixels], signal: enough.signal }).ask.refine(pixels);
const small = await pool.ask.average(new Uint8Array([1, 2, 3]));
console.log(`Average: ${small}`);
enough.abort(new Error("the image is good enough"));
await endless.catch(({ message }: Error) => console.log(message));

// Cancel tasks immediately after submitting them.
const late = new AbortController();
const waiting = greys.map((grey) =>
  pool.with({ signal: late.signal }).ask.average(new Uint8Array([grey]))
);
late.abort();
const left = (await Promise.allSettled(waiting)).filter(({ status }) => status === "rejected");
console.log(`Cancelled: ${left.length}`);
