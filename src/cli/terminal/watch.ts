// Implements `--watch`, which refreshes the output of a command whenever it changes.

import type { Command } from "commander";
import type { CommandContext } from "../commands/command.ts";
import { canRedraw } from "../io.ts";
import { createLiveRegion, type LiveRegion } from "./live_region.ts";
import { pause } from "../waiting.ts";

/** The output is refreshed at this interval even if no change is signalled. */
const REFRESH_INTERVAL_MS = 1_000;
/** The minimum interval between refreshes, however many changes occur. */
const MIN_REFRESH_INTERVAL_MS = 100;

export function addWatchOption(command: Command): Command {
  return command.option("-w, --watch", "keep running and refresh the output on every change");
}

export interface WatchOption {
  readonly watch?: boolean;
}

interface WatchSource {
  readonly ends: AbortSignal;
  /** Returns the current output. A rejection stops the watch, because the source is gone. */
  render(): Promise<WatchFrame>;
  /** Resolves when the output may have changed. The output is also refreshed every second. */
  changed?(): Promise<void>;
}

export interface WatchFrame {
  readonly text: string;
  /**
   * Decides whether the output has changed when it cannot be redrawn, as in a pipe. A frame is then
   * printed only if its key differs from the previous frame's key. Default: `text`.
   */
  readonly changeKey?: string;
}

/**
 * Refreshes a command's output until the source's `ends` signal is aborted. On a terminal, the
 * output is redrawn in place. Elsewhere, it is printed again whenever it has changed.
 */
export async function watch(
  { ends, render, changed = () => new Promise(() => {}) }: WatchSource,
  { io, json }: CommandContext,
): Promise<void> {
  const live = !json && canRedraw(io.stdout, io.env);
  using region = createLiveRegion(io.stdout, io.env, live);
  let shown: Required<WatchFrame> = { text: "", changeKey: "" };
  while (!ends.aborted) {
    const change = changed();
    const seen = await render().catch(() => undefined);
    if (seen === undefined) break;
    const { text, changeKey = text } = seen;
    if (live) draw(region, shown.text, text);
    else if (changeKey !== shown.changeKey) io.stdout.write(json ? text : `${text}\n\n`);
    shown = { text, changeKey };
    await pause(MIN_REFRESH_INTERVAL_MS, ends).catch(() => {});
    await Promise.race([change, pause(REFRESH_INTERVAL_MS, ends).catch(() => {})]);
  }
  // Replace the live lines with ordinary output, so that the last frame stays on the screen.
  if (live) draw(region, shown.text, "");
  if (live) region.log(shown.text);
}

function draw(region: LiveRegion, before: string, after: string): void {
  const lines = after === "" ? [] : after.split("\n");
  lines.forEach((line, index) => region.set(`line ${index}`, line));
  const old = before === "" ? 0 : before.split("\n").length;
  for (let index = lines.length; index < old; index++) region.remove(`line ${index}`);
}
