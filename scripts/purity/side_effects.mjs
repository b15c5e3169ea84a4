import ts from "typescript";
import { violation } from "./source.mjs";

/**
 * Reports imports and re-exports that name no value, such as `export {} from`. They load their
 * module only under `verbatimModuleSyntax`, and Deno applies the options of the importing project.
 *
 * @param {ts.SourceFile} source
 */
export function* checkSideEffectImports(source) {
  if (!/^(src|workers)\//.test(source.fileName)) return;
  for (const statement of source.statements) {
    if (!namesInBraces(statement)?.every((name) => name.isTypeOnly)) continue;
    yield violation(
      statement,
      'names no value, so a compiler may drop it: use import "…", import type or export type',
    );
  }
}

/**
 * Returns the names of an import or re-export that has only braces and is not marked as `type`.
 *
 * @param {ts.Statement} statement
 */
function namesInBraces(statement) {
  if (ts.isImportDeclaration(statement)) {
    const { isTypeOnly, name, namedBindings } = statement.importClause ?? {};
    return isTypeOnly || name !== undefined ? undefined : namedBindings?.elements;
  }
  const isReExport = ts.isExportDeclaration(statement) && statement.moduleSpecifier !== undefined;
  return isReExport && !statement.isTypeOnly ? statement.exportClause?.elements : undefined;
}
