import assert from "node:assert/strict";
import { join } from "node:path";
import { describe, it } from "node:test";
import { pathToFileURL } from "node:url";
import { root } from "../root.ts";

const load = (name: string) => import(pathToFileURL(join(root(), "site/search", name)).href);
const { stem, termsOf } = await load("terms.mjs");
const { createSearch } = await load("ranking.mjs");
const { excerptOf } = await load("excerpt.mjs");

interface Section {
  readonly head: string;
  readonly text: string;
  readonly kind?: string;
}

interface Result {
  readonly section: Section;
  readonly passage: string;
}

function search(query: string, ...sections: Section[]): Result[] {
  return createSearch(sections.map((one) => ({ page: "Manual", kind: "guide", ...one })))(query);
}

/** Returns the headings of the results, best first. */
function headings(query: string, ...sections: Section[]): string[] {
  return search(query, ...sections).map(({ section }) => section.head);
}

describe("search terms", () => {
  it("gives all forms of a word the same stem", () => {
    for (
      const forms of [
        "stop stops stopped stopping",
        "share shares shared sharing",
        "retry retries retried retrying",
        "crash crashes crashed",
        "process processes",
        "cancel canceled cancelled cancellation",
        "elect elected election elections",
        "supervise supervisor supervision supervised",
        "simulate simulated simulation simulator",
        "verify verified verification",
        "graceful gracefully",
        "add added adding",
        "seed seeds seeded",
        "lose lost",
      ]
    ) assert.equal(new Set(forms.split(" ").map(stem)).size, 1, forms);
  });

  it("keeps unrelated words apart", () => {
    const words = ["lease", "least", "state", "status", "string", "store", "story", "act", "actor"];
    assert.equal(new Set(words.map(stem)).size, words.length);
  });

  it("joins a two-word verb that is also written as one word", () => {
    assert.deepEqual(
      termsOf("Shutting down, look up, timed out"),
      termsOf("shutdown lookup timeout"),
    );
  });

  it("drops stop words and splits options and identifiers", () => {
    assert.deepEqual(termsOf("Why doesn't my peer's --allow-faults?"), [
      "peer",
      "--allow-faults",
      "allow",
      "fault",
    ]);
    assert.ok(termsOf("everySeed").includes("seed"));
  });
});

describe("search ranking", () => {
  const timeouts = {
    head: "Timeouts",
    text: "An ask waits for 5 seconds.\nA call can be aborted.",
  };
  const relays = { head: "Relays", text: "Machines behind NAT connect through a third machine." };
  const leases = { head: "Leases", text: "The tracker serves during its lease." };
  const voters = { head: "Voters", text: "Use at least three voters and one supervisor." };
  const all = [timeouts, relays, leases, voters];

  it("answers a question of which only some words occur", () => {
    assert.deepEqual(headings("does it work behind a corporate NAT?", ...all), ["Relays"]);
  });

  it("finds nothing for stop words, unknown words or an empty query", () => {
    for (const query of ["how do I", "zzzz", ""]) assert.deepEqual(headings(query, ...all), []);
  });

  it("ranks a match in the heading above a match in the text", () => {
    const mention = { head: "Pools", text: "A task has a timeout." };
    assert.deepEqual(headings("timeout", mention, timeouts), ["Timeouts", "Pools"]);
  });

  it("ranks a rare word above a common word", () => {
    const common = ["A", "B", "C"].map((head) => ({ head, text: "Actors receive messages." }));
    assert.equal(headings("actor lease", ...common, { head: "D", text: "A lease." })[0], "D");
  });

  it("ranks the topic of a question above its everyday words", () => {
    const everyday = { head: "Open the page", text: "Click." };
    const topic = { head: "Ports and addresses", text: "Choose." };
    assert.equal(headings("which ports do I open?", everyday, topic)[0], topic.head);
  });

  it("ranks words in one paragraph above scattered words", () => {
    const scattered = { head: "Scattered", text: "disk slow\nvote full" };
    const together = { head: "Together", text: "disk slow full\nvote" };
    assert.equal(headings("full disk", scattered, together)[0], "Together");
  });

  it("ranks guides above reference pages, and those above internals and the API", () => {
    const sections = ["api", "internals", "reference", "guide"]
      .map((kind) => ({ head: kind, text: "A mailbox.", kind }));
    assert.deepEqual(headings("mailbox", ...sections).slice(0, 2), ["guide", "reference"]);
  });

  it("ranks the early sections of a guide above later sections", () => {
    const section = (page: string, head: string, text: string) => ({ page, head, text });
    const sections = [
      section("Pools", "Pools", "Tasks."),
      section("Pools", "Late", "A mailbox."),
      section("Actors", "Early", "A mailbox."),
    ];
    assert.deepEqual(headings("mailbox", ...sections), ["Early", "Late"]);
  });

  it("ranks instructions above the explanation of a symptom only for a how question", () => {
    const symptom = { head: "Why does an actor stop?", text: "Crashes." };
    const task = { head: "Stop an actor", text: "Call." };
    assert.equal(headings("how do I stop an actor", symptom, task)[0], task.head);
    assert.equal(headings("why did my actor stop", symptom, task)[0], symptom.head);
  });

  it("ranks an API symbol first if the query is its name", () => {
    const guide = { head: "Start with createCluster", text: "Call createCluster." };
    const symbol = { head: "Function createCluster", text: "Starts peers.", kind: "api" };
    assert.equal(headings("createCluster()", guide, symbol)[0], symbol.head);
  });

  it("finds a synonym, but prefers the word that was typed", () => {
    const leader = { head: "Elections", text: "Peers elect a leader." };
    assert.deepEqual(headings("leader", ...all, leader), ["Elections", "Leases"]);
  });

  it("finds the manual's word for an everyday word, but not the reverse", () => {
    const sections = ["Actors", "Components"].map((head) => ({ head, text: "Text." }));
    assert.deepEqual(headings("component", ...sections), ["Components", "Actors"]);
    assert.deepEqual(headings("actor", ...sections), ["Actors"]);
  });

  it("finds the manual's word for a phrase", () => {
    const periodic = { head: "Periodic work", text: "Text." };
    assert.deepEqual(headings("once an hour", ...all, periodic), [periodic.head]);
  });

  it("completes and corrects unknown words only", () => {
    for (const query of ["superv", "supervsor", "suprevisor", "supervisr"]) {
      assert.deepEqual(headings(query, ...all), ["Voters"], query);
    }
    assert.deepEqual(headings("lease", ...all), ["Leases"]);
  });

  it("returns the paragraph that matches best", () => {
    assert.equal(search("abort a call", ...all)[0]?.passage, "A call can be aborted.");
  });
});

describe("search excerpts", () => {
  const shown = (passage: string, query: string): string =>
    excerptOf(passage, new Set(termsOf(query)))
      .map(({ text, marked }: { text: string; marked: boolean }) => marked ? `[${text}]` : text)
      .join("");

  it("marks every form of a matching word", () => {
    assert.equal(shown("Crashed peers crash.", "crashes"), "[Crashed] peers [crash].");
  });

  it("shortens a long passage around the first match", () => {
    const filler = "word ".repeat(200);
    const excerpt = shown(`${filler}lease ${filler}`, "lease");
    assert.match(excerpt, /^… (word )+\[lease\] (word )+…$/);
    assert.ok(excerpt.length < 300);
  });
});
