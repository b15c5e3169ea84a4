import { postgresStorage } from "../../../../src/mod.ts";
import { declareClearTests } from "../../storage/large_clears.ts";
import { describeOnServer } from "./service.ts";

describeOnServer("large clears in PostgreSQL", (open) => {
  declareClearTests(async () => {
    const service = await open();
    const { schema, sql } = service;
    await sql(`CREATE FUNCTION forbid() RETURNS trigger LANGUAGE plpgsql
      AS $$ BEGIN RAISE 'forbidden'; END $$`);
    return {
      createStorage: () => postgresStorage(service.createPool(), { schema, ttl: 60_000 }),
      count: async (from) => Number((await sql(`SELECT count(*) FROM ${from}`))[0].count),
      forbid: (change) =>
        sql(`CREATE TRIGGER forbid BEFORE ${change} ON troupe_entries FOR EACH ROW
          WHEN (${
            change === "DELETE" ? "OLD" : "NEW"
          }.value = '"stuck"') EXECUTE FUNCTION forbid()`),
      allow: () => sql("DROP TRIGGER forbid ON troupe_entries"),
      insert: ({ name, key, collection, id, value }) =>
        sql(`INSERT INTO troupe_entries VALUES ('${name}', '${key}', sha256('${name}/${key}'),
          '${collection}', '\\x${id}', ${value.length}, '${value}')`),
      [Symbol.asyncDispose]: service[Symbol.asyncDispose],
    };
  });
});
