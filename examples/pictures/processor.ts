/** Processes greyscale images that have one byte per pixel. */
import type { ActorDefinition } from "../../src/mod.ts";
import { actor, transfer } from "../../src/mod.ts";

export type Processor = {
  invert(pixels: ArrayBuffer): { pixels: ArrayBuffer };
  /** Runs until the caller cancels the task. */
  refine(pixels: ArrayBuffer): Promise<never>;
  average(pixels: Uint8Array): number;
};

const processor: ActorDefinition<{ readonly width: number }, Processor> = actor(
  (ctx, { width }: { readonly width: number }): Processor => ({
    invert(pixels) {
      const grey = new Uint8Array(pixels);
      for (let i = 0; i < grey.length; i++) grey[i] = 255 - grey[i]!;
      return transfer({ pixels }, [pixels]);
    },
    async refine(pixels) {
      const { signal } = ctx.request!;
      const grey = new Uint8Array(pixels);
      for (let row = 0;; row = (row + width) % grey.length) {
        grey[row] = (grey[row]! + grey[row + 1]!) / 2;
        // Yield after each row, so that the thread can receive a cancellation.
        await ctx.sleep(0);
        signal.throwIfAborted();
      }
    },
    average: (pixels) => pixels.reduce((sum, grey) => sum + grey, 0) / pixels.length,
  }),
);

export default processor;
