/**
 * The pool's worker. It scales down greyscale images in the binary PGM format, which has a header
 * followed by one byte per pixel.
 */
import type { ActorDefinition } from "../../src/mod.ts";
import { actor, refuse, transfer } from "../../src/mod.ts";

export type Thumbnailer = {
  /**
   * Scales `picture` down to at most `width` pixels wide. Rejects input that is not a PGM image.
   */
  shrink(picture: Uint8Array, width: number): Uint8Array;
};

function read(picture: Uint8Array): { columns: number; rows: number; pixels: Uint8Array } {
  const head = /^P5\s(\d+)\s(\d+)\s255\s/.exec(String.fromCharCode(...picture.subarray(0, 32)));
  if (head === null) refuse("The body must be a binary PGM image with a maximum value of 255");
  const [columns, rows] = [Number(head[1]), Number(head[2])];
  const pixels = picture.subarray(head[0].length);
  if (pixels.length === 0 || pixels.length !== columns * rows) {
    refuse(`The image has ${pixels.length} pixels, but its header says ${columns} by ${rows}`);
  }
  return { columns, rows, pixels };
}

const thumbnailer: ActorDefinition<void, Thumbnailer> = actor((): Thumbnailer => ({
  shrink(picture, width) {
    const { columns, rows, pixels } = read(picture);
    // Each output pixel is the mean of a square of input pixels.
    const side = Math.ceil(columns / width);
    const [across, down] = [Math.ceil(columns / side), Math.ceil(rows / side)];
    const head = new TextEncoder().encode(`P5\n${across} ${down}\n255\n`);
    const small = new Uint8Array(head.length + across * down);
    small.set(head);
    for (let top = 0, at = head.length; top < rows; top += side) {
      for (let left = 0; left < columns; left += side) {
        const [bottom, right] = [Math.min(top + side, rows), Math.min(left + side, columns)];
        let sum = 0;
        for (let y = top; y < bottom; y++) {
          for (let x = left; x < right; x++) sum += pixels[y * columns + x]!;
        }
        small[at++] = Math.round(sum / ((bottom - top) * (right - left)));
      }
    }
    return transfer(small);
  },
}));

export default thumbnailer;
