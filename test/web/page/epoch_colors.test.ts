import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { ROOT } from "../../docs/troupe.ts";

const STYLE = readFileSync(new URL("src/web/page/client/look.css", ROOT), "utf8");
const [LIGHT = "", DARK = ""] = STYLE.split("prefers-color-scheme: dark");

type Color = [red: number, green: number, blue: number];

function readColor(style: string, name: string): Color {
  const [, ...channels] = new RegExp(`--${name}: #(..)(..)(..);`).exec(style)!;
  return channels.map((hex) => parseInt(hex, 16) / 255) as Color;
}

/** Returns the angle on the color wheel, in degrees. */
function hueOf([red, green, blue]: Color): number {
  return Math.atan2(Math.sqrt(3) * (green - blue), 2 * red - green - blue) * 180 / Math.PI;
}

/** Returns the contrast ratio as WCAG defines it. */
function contrastOf(...pair: [Color, Color]): number {
  const levels = pair.map((color) => {
    const [r, g, b] = color.map((c) => c <= 0.04045 ? c / 12.92 : ((c + 0.055) / 1.055) ** 2.4);
    return 0.2126 * r! + 0.7152 * g! + 0.0722 * b! + 0.05;
  });
  return Math.max(...levels) / Math.min(...levels);
}

for (const [scheme, style] of Object.entries({ light: LIGHT, dark: DARK })) {
  test(`every epoch's color is readable and unlike the color of an error: ${scheme}`, () => {
    for (let epoch = 1; epoch <= 6; epoch++) {
      const color = readColor(style, `epoch${epoch}`);
      const angle = Math.abs(hueOf(color) - hueOf(readColor(style, "fail")));
      assert.ok(Math.min(angle, 360 - angle) >= 60, `the hue of epoch ${epoch}`);
      assert.ok(contrastOf(color, readColor(style, "paper")) >= 4.5, `epoch ${epoch} as text`);
    }
  });
}
