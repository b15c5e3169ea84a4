import type { ActorDefinition, ModuleSource, Protocol } from "../../actor/mod.ts";
import { isDefinition } from "../../actor/mod.ts";
import type { Exports } from "./import_module.ts";
import { importModule } from "./import_module.ts";

/** Definitions that are here already and need no import, by the URLs of their modules. */
const had = new Map<string, ActorDefinition<never, Protocol>>();

/** The module at `url` exports `definition`, which is here already. */
export function haveDefinition(url: string, definition: ActorDefinition<never, Protocol>): void {
  had.set(url, definition);
}

/** Imports the module and gives the definition that it exports. @throws TypeError naming what it exports instead */
export async function loadDefinition(
  source: ModuleSource,
  load: (url: string) => Promise<Exports> = importModule,
): Promise<ActorDefinition<never, Protocol>> {
  const own = source.export === "default" ? had.get(source.url) : undefined;
  if (own !== undefined) return own;
  const module = await load(source.url);
  const definition = exportOf(module, source.export);
  if (!isDefinition(definition) || definition.source !== undefined) {
    throw new TypeError(
      `${source.url} exports no actor definition as "${source.export}"; it exports ${
        Object.keys(module).join(", ") || "nothing"
      }`,
    );
  }
  return definition;
}

/** The export `name` of a module. Of one that was compiled to CommonJS, all that it exports is the default. */
function exportOf(module: Exports, name: string): unknown {
  const found = module[name];
  if (isDefinition(found)) return found;
  const { default: all } = module;
  return typeof all === "object" && all !== null && Object.hasOwn(all, name)
    ? (all as Exports)[name]
    : found;
}
