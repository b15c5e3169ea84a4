// Shared by the fault searches of the examples with durable keys.

import assert from "node:assert/strict";
import { type ActorDefinition, postgresStorage, sqliteStorage } from "../../src/mod.ts";
import { budget } from "../support/budget.ts";

export const STORAGES = [
  { name: "SQLite", seeds: budget(4, 100), storage: sqliteStorage("never_created.db") },
  {
    name: "replicas",
    seeds: budget(1, 25),
    storage: postgresStorage({ query: () => assert.fail() }),
  },
];

/** Deliberately breaks an actor: its `send` to a named actor becomes a `tell`. */
export function withTellForSend<P>(
  definition: ActorDefinition<string, P>,
): ActorDefinition<string, P> {
  return {
    ...definition,
    init(ctx, key) {
      function via(name: string) {
        const { tell } = ctx.registry.via(name);
        return { tell, send: tell };
      }
      function get(_: unknown, field: string) {
        const value = field === "registry" ? { via } : ctx[field];
        return typeof value === "function" ? value.bind(ctx) : value;
      }
      return definition.init(new Proxy({}, { get }), key);
    },
  };
}
