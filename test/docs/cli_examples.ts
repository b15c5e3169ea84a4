import { readFile } from "node:fs/promises";
import { ROOT } from "./troupe.ts";

/** How to run an example of docs/reference/cli.md that needs special treatment, and why. */
export interface Otherwise {
  /** Arguments to append. */
  readonly with?: string;
  /** A command to run first. */
  readonly after?: string;
  /** The expected exit code. Default: 0. */
  readonly exit?: number;
  /** The command runs until Ctrl-C. */
  readonly endless?: true;
  /** Starts the cluster without threads. Another example of the command uses real threads. */
  readonly threadless?: true;
  /** Runs the command in its own process, which must exit by itself. */
  readonly apart?: true;
  /** The command fails, and prints nothing to stdout. */
  readonly refused?: true;
  readonly why: string;
}

const watches = { endless: true, exit: 130, why: "it goes on until Ctrl-C" } as const;
const needsKeys = {
  exit: 2,
  refused: true,
  why: "a cluster has no keys; observer/keys.int.test.ts uses a program that has some",
} as const;

/** The examples that are not run verbatim, or whose exit code is not 0. */
export const OTHERWISE: Readonly<Record<string, Otherwise>> = {
  "troupe demo": { with: "--size 1MiB", apart: true, why: "the large file takes a slow disk long" },
  "troupe demo -q": { with: "--size 1MiB", threadless: true, why: "as before" },
  "troupe demo --json": { with: "--size 1MiB", threadless: true, why: "as before" },
  "troupe up -n 9 --share ./files": { threadless: true, why: "nine threads take seconds" },
  "troupe up --share peer-2=~/Music": { with: "-n 2", why: "as before" },
  "printf 'use 2\\nlist net\\nquit\\n' | troupe up": { with: "-n 2", why: "as before" },
  "troupe up --detach --for 10m": { with: "-n 2", why: "as before" },
  "troupe init lab && cd lab && troupe up --share files": { with: "-n 2", why: "as before" },
  "troupe run examples --sim --runs 20": { with: "--runs 1", why: "ten seconds" },
  "troupe run x.yaml --live --matrix cluster.profile=default,fast": {
    apart: true,
    why: "what its threads leave behind would keep its process",
  },
  "troupe replay latest": { exit: 1, why: "the run of these tests fails, and so it does again" },
  "troupe replay latest --seed 67 --json": { exit: 1, why: "as before" },
  "troupe fuzz --minutes 2 --jobs 2": {
    with: "--seed 1 --runs 1",
    why: "two minutes, and what a new seed finds is no matter of the page",
  },
  "troupe fuzz store.yaml --bail": {
    with: "--seed 1 --runs 2 --jobs 1 --faults pause",
    why: "a minute, and other faults find the bug of this store",
  },
  "troupe fuzz --machines 3 --seeds 1000": { with: "--seeds 1", why: "minutes" },
  "troupe fuzz --seed 1 --mutant no-stickiness --bail": {
    with: "--seed 41 --jobs 1",
    exit: 1,
    why: "it finds the bug, from here at once",
  },
  "troupe test bank.test.js --minutes 2": { with: "--seeds 20", why: "two minutes" },
  "troupe voters force --unsafe": {
    exit: 1,
    refused: true,
    why: "no voter of that cluster lost its votes",
  },
  "troupe net forget laptop": { exit: 2, refused: true, why: "that cluster is alone" },
  "troupe net admit laptop": { exit: 2, refused: true, why: "as before" },
  "troupe keys cart --prefix a": needsKeys,
  "troupe keys cart/ada": needsKeys,
  "troupe keys cart/ada --set '[]'": needsKeys,
  "troupe keys cart/ada --retry": needsKeys,
  "troupe keys cart --retry --all": needsKeys,
  "troupe keys mail --pause": needsKeys,
  "troupe ps --watch": watches,
  "troupe status brisk-otter --watch": watches,
  "troupe tree --watch": watches,
  "troupe watch": watches,
  "troupe watch brisk-otter --port 4711": {
    ...watches,
    with: "--port 0",
    why: "another program may have that port; it goes on until Ctrl-C",
  },
  "troupe logs -f": watches,
  "troupe events -f --type 'election.*'": watches,
  "troupe down --all": { after: "troupe up -d -n 2 -q", why: "the only cluster is gone by then" },
  "troupe shrink latest": { with: "--within 300ms --jobs 1", why: "most of a minute" },
  "troupe shrink 1128-1050 --seed 67 --out bug.yaml": {
    with: "--within 300ms --jobs 1",
    why: "as before",
  },
  "troupe verify --peers 3 --epochs 3 --restarts 1": { with: "--epochs 1", why: "half a minute" },
  "troupe verify --protocol unsafe-voting": { exit: 1, why: "it finds two trackers" },
  "troupe verify --wipes 1 --json": { with: "--epochs 1", why: "two seconds" },
  "troupe verify --changes 1 --wipes 1": { with: "--epochs 1 --peers 2", why: "half a minute" },
  "troupe bench": { with: "--rounds 1 --size 1", threadless: true, why: "half a minute" },
  "troupe bench --rounds 9 --json": { with: "--rounds 1 --size 1", why: "most of a minute" },
};

const page = await readFile(new URL("docs/reference/cli.md", ROOT), "utf8");

const jsonPage = await readFile(new URL("docs/reference/control_socket.md", ROOT), "utf8");

/** The command lines in docs/reference/cli.md, by command group. */
export const examples: ReadonlyMap<string, readonly string[]> = examplesOf(page);

function examplesOf(page: string): ReadonlyMap<string, readonly string[]> {
  const [, commands = ""] = /<!-- commands -->([^]*)<!-- \/commands -->/.exec(page) ?? [];
  const groups = commands.split(/^### /m).slice(1).map((group) => {
    const [name = ""] = group.split("\n");
    const blocks = [...group.matchAll(/^```sh\n([^]*?)^```$/gm)].map(([, block = ""]) => block);
    const lines = blocks.join("").split("\n").map((line) => line.split(/ {4}# /)[0] ?? "");
    return [name, lines.filter((line) => line !== "")] as const;
  });
  return new Map(groups);
}

/** Commands whose rows refer to a format or to another page instead of listing fields. */
const ELSEWHERE: readonly string[] = ["export", "logs", "replay"];

/** Returns the fields of `result` that the manual does not list for the command in `line`. */
export function untold(line: string, result: object): string[] {
  const [, name = ""] = /troupe (\w+)/.exec(line) ?? [];
  if (ELSEWHERE.includes(name)) return [];
  const [, table = ""] = jsonPage.split(/^## .*by command\n/m);
  const told = (command: string): string =>
    table.split("\n## ")[0]!.split("\n").map((row) => row.split(" | ")).filter(([first = ""]) =>
      new RegExp(`\`${command}[\` ]`).test(first)
    ).map(([, ...cells]) => cells.join()).join();
  const text = told(name) + (["runs", "show"].includes(name) ? told("run") : "");
  return Object.keys(result).filter((key) => key !== "v" && !text.includes(`\`${key}\``));
}

/** Describes what is wrong with the output of `line`, or returns `undefined` if it is right. */
export function amiss(line: string, stdout: string): string | undefined {
  if (/^source | > /.test(line)) return stdout === "" ? undefined : "expected nothing on stdout";
  if (stdout === "") return "expected something on stdout";
  if (!line.includes("--json")) return undefined;
  for (const text of stdout.trimEnd().split("\n")) {
    let result;
    try {
      result = JSON.parse(text);
    } catch {
      // Reported below.
    }
    if (result?.v !== 1) return `expected JSON with "v":1, got ${text}`;
    const fields = untold(line, result);
    if (fields.length > 0) return `the section on JSON says nothing of ${fields.join(", ")}`;
  }
  return undefined;
}
