// Recognizes a build, which imports the modules of a server but must not run its stored work.

import process from "node:process";
import { warnOnce } from "../../validate.ts";

/** Returns the name of the build that this process belongs to, if any. */
export function detectBuild(): string | undefined {
  const { env } = process;
  if (env["NEXT_PHASE"] === "phase-production-build") return "next build";
  if (env["SVELTEKIT_FORK"] === "true") return "SvelteKit's build";
  return env["npm_lifecycle_event"] === "build" ? 'the package script "build"' : undefined;
}

/** Warns if this process, in which the keys of `name` are starting, belongs to a build. */
export function warnIfBuilding(name: string): void {
  const build = detectBuild();
  if (build === undefined) return;
  warnOnce(
    `The keys of ${JSON.stringify(name)} have started during ${build}, which can therefore run ` +
      "their stored messages and jobs. Start the system with lazySystem(). " +
      "See docs/how-to/frameworks.md.",
  );
}
