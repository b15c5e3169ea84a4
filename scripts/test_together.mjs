// Runs test files sequentially in this process: `node scripts/test_together.mjs MODULE...`.
// Unit tests share a process, because they take less time than loading the library once per file.
import { writeSync } from "node:fs";
import process from "node:process";

for (const module of process.argv.splice(2)) {
  // A system derives its default name from this path.
  process.argv[1] = module;
  // Node 20 reports an unsettled top-level `await` only in the exit code, which a test can reset.
  const report = () => writeSync(process.stderr.fd, `\n✖ did not finish loading: ${module}\n`);
  process.on("exit", report);
  await import(new URL(`../${module}`, import.meta.url));
  process.off("exit", report);
}
