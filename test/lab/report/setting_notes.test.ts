import assert from "node:assert/strict";
import { test } from "node:test";
import { mergeSettingNotes } from "../../../src/lab/report/setting_notes.ts";

/** Merges the notes of a matrix of three sizes and two latencies. */
function merge(notesOf: (peers: number, latency: string) => string[]): string[] {
  return mergeSettingNotes([3, 5, 7].flatMap((peers) =>
    ["1ms", "9ms"].map((latency) => ({
      settings: { "cluster.peers": String(peers), "cluster.latency": latency },
      notes: notesOf(peers, latency),
    }))
  ));
}

test("a note that several settings share appears once, after the values that have it", () => {
  assert.deepEqual(merge(() => ["Note."]), ["Note."]);
  assert.deepEqual(merge((peers) => peers > 3 ? ["Note."] : []), ["peers=5,7: Note."]);
  assert.deepEqual(
    merge((peers, ms) =>
      (peers === 3 ? ms === "1ms" : peers === 5 && ms === "9ms") ? ["Note."] : []
    ),
    [
      "peers=3 latency=1ms; peers=5 latency=9ms: Note.",
    ],
  );
});

test("a note keeps the figures of each setting, unless there are many", () => {
  assert.deepEqual(merge((_peers, latency) => [`It took ${latency}.`]), [
    "latency=1ms: It took 1ms.",
    "latency=9ms: It took 9ms.",
  ]);
  assert.deepEqual(merge((peers, latency) => [`peer-${peers} waited ${latency}.`]), [
    "All settings, with the figures of peers=3 latency=1ms: peer-3 waited 1ms.",
  ]);
});

test("notes about different faults are never merged", () => {
  const notes = ["f1", "f2", "f3", "f4"].map((id) => `${id} (slow) had no effect.`);
  assert.deepEqual(merge(() => notes), notes);
});
