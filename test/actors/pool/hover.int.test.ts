import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import ts from "typescript";
import { ROOT } from "../../docs/troupe.ts";

test("the doc comments of a pool's timeouts state their own default", () => {
  const folder = join(fileURLToPath(ROOT), "src/actors/pool");
  const files = ["options.ts", "pool.ts", "tasks.ts"].map((name) => join(folder, name));
  const program = ts.createProgram(files, { noLib: true, noResolve: true, types: [] });
  const checker = program.getTypeChecker();
  for (const [file, type, method] of [["pool.ts", "Pool", "stop"], ["tasks.ts", "Tasks", "with"]]) {
    const { members } = program.getSourceFile(join(folder, file!))!.statements
      .filter(ts.isInterfaceDeclaration).find(({ name }) => name.text === type)!;
    const { parameters } = members.filter(ts.isMethodSignature)
      .find(({ name }) => (name as ts.Identifier).text === method)!;
    const timeout = checker.getTypeFromTypeNode(parameters[0]!.type!).getProperty("timeout");
    const text = ts.displayPartsToString(timeout?.getDocumentationComment(checker));
    assert.match(text, /Default: `Infinity`/);
  }
});
