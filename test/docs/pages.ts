import { readdirSync } from "node:fs";
import { ROOT } from "./troupe.ts";

function listMarkdown(folder: string): string[] {
  return readdirSync(new URL(folder, ROOT), { recursive: true, encoding: "utf8" })
    .filter((name) => name.endsWith(".md"))
    .map((name) => `${folder}/${name.replaceAll("\\", "/")}`)
    .sort();
}

/** The pages of the manual and the READMEs of the examples, relative to the repository. */
export const PAGES: readonly string[] = [
  "README.md",
  ...["docs", "examples"].flatMap(listMarkdown),
];
