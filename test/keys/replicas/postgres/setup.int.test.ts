import assert from "node:assert/strict";
import { it } from "node:test";
import { CREATE_ADDITIONS } from "../../../../src/keys/replicas/database/schema.ts";
import { shardOf } from "../../../../src/keys/replicas/table.ts";
import { FORMAT_1_TABLES } from "./format_1.ts";
import { joinMember, message, RANGE, ROW } from "./member.ts";
import { describeOnServer, type Service } from "./service.ts";

/** Returns a pool whose role is named after the schema, and can only use the tables of format 1. */
async function restrict({ sql, schema, createPool }: Service) {
  await sql(`${FORMAT_1_TABLES}; CREATE USER ${schema};
    GRANT USAGE ON SCHEMA ${schema} TO ${schema}; GRANT SELECT ON troupe_format TO ${schema};
    GRANT ALL ON troupe_members, troupe_shards, troupe_state TO ${schema}`);
  return createPool({ user: schema });
}

describeOnServer("the setup of PostgreSQL's tables", (open) => {
  it("adds tables while a service writes to format 1", async () => {
    await using service = await open();
    await service.sql(FORMAT_1_TABLES);
    const writer = await service.connect();
    await writer.query(
      "BEGIN; LOCK troupe_state, troupe_members, troupe_shards IN ROW EXCLUSIVE MODE",
    );
    const members = await Promise.all(
      ["p", "q", "r"].map((id) => joinMember(service, undefined, id)),
    );
    for (const { data } of members) await data.send(message("k"));
    assert.deepEqual(await service.sql("TABLE troupe_format"), [{ version: 1 }]);
  });

  it("lets a role work without the additions, and names the SQL that enables them", async () => {
    await using service = await open();
    const member = await joinMember(service, await restrict(service));
    const table = await member.open();
    const advice = /postgres_tables\.md.*(GRANT SELECT.*)/;
    async function assertLimited() {
      await Promise.all([
        table.save("kept", { row: ROW }),
        table.save("deleted", { row: ROW }).then(() =>
          table.save("deleted", { row: null, cleared: "all" })
        ),
        assert.rejects(table.save("new", { row: ROW, entries: [["c", "01", "1"]] }), advice),
        assert.rejects(table.send(message("k")), advice),
        assert.rejects(table.readEntries("k", RANGE), advice),
        assert.rejects(table.readOutcome("k", "id"), advice),
      ]);
      assert.deepEqual(await table.listKeys("", undefined, 9), ["kept"]);
      assert.deepEqual((await table.describe("kept")).row, ROW);
      assert.deepEqual(
        [await table.listQueues(undefined, 9), await table.removeOutcomes(9, 9), member.warnings],
        [[], 0, []],
      );
    }
    await assertLimited();
    await service.sql(CREATE_ADDITIONS);
    await assertLimited();
    const grants = await table.send(message("k")).catch(({ message }) => advice.exec(message)![1]);
    await service.sql(grants.replaceAll("<role>", service.schema));
    await table.send(message("k"));
    assert.equal((await table.listQueues(undefined, 9)).length, 1);
    await service.sql(
      `REVOKE ALL ON troupe_entries, troupe_outcomes, troupe_batches FROM ${service.schema}`,
    );
    await assertLimited();
  });

  it("warns when the tables have been dropped, even if another replica has recreated them", async () => {
    await using service = await open();
    const member = await joinMember(service);
    await service.sql(`DROP SCHEMA ${service.schema} CASCADE; CREATE SCHEMA ${service.schema}`);
    await joinMember(service);
    await member.database.join("next");
    assert.match(member.warnings.join("\n"), /^tables were dropped.*troupe_state.*$/);
  });

  it("revokes the default grants of a data API, and warns about other grants to it", async () => {
    await using service = await open();
    await service.sql(`CREATE ROLE anon; GRANT USAGE ON SCHEMA ${service.schema} TO anon;
      ALTER DEFAULT PRIVILEGES IN SCHEMA ${service.schema} GRANT ALL ON TABLES TO anon`);
    assert.deepEqual((await joinMember(service)).warnings, []);
    await service.sql("GRANT SELECT ON troupe_state TO anon");
    const [warning] = (await joinMember(service, undefined, "second")).warnings;
    await service.sql(warning.split("Run: ")[1]);
    assert.deepEqual((await joinMember(service, undefined, "third")).warnings, []);
  });

  it("rejects row-level security without a policy, instead of loading no state", async () => {
    await using service = await open();
    const member = await joinMember(service, await restrict(service));
    const table = await member.open();
    await table.save("k", { row: ROW });
    await service.sql("ALTER TABLE troupe_state ENABLE ROW LEVEL SECURITY");
    await assert.rejects(table.load("k"), /row-level security hides the rows of troupe_state/);
    await assert.rejects(member.database.checkPrivileges(), /row-level security/);
    await assert.rejects(member.database.join("next"), /row-level security/);
    await service.sql(`CREATE POLICY own ON troupe_state TO ${service.schema} USING (true)`);
    assert.deepEqual([await table.load("k"), await table.load("absent")], [ROW, undefined]);
  });

  it("does not mistake hidden outcomes for an empty list", async () => {
    await using service = await open();
    const pool = await restrict(service);
    await joinMember(service, undefined, "administrator");
    await service.sql(`GRANT ALL ON ALL TABLES IN SCHEMA ${service.schema} TO ${service.schema}`);
    const table = await (await joinMember(service, pool)).open();
    await table.save("k", { outcomes: [{ id: "i", outcome: "1", expires: 1 }] });
    await service.sql("ALTER TABLE troupe_outcomes ENABLE ROW LEVEL SECURITY");
    await assert.rejects(table.readOutcomeIds("k", 9), /row-level security/);
    await service.sql(`CREATE POLICY own ON troupe_outcomes TO ${service.schema} USING (true)`);
    assert.deepEqual(await table.readOutcomeIds("k", 9), ["i"]);
  });

  it("rejects policies that would skip a deletion", async () => {
    await using service = await open();
    const pool = await restrict(service);
    await joinMember(service, undefined, "administrator");
    const allow = (table: string, command: string) =>
      service.sql(`ALTER TABLE ${table} ENABLE ROW LEVEL SECURITY;
        CREATE POLICY "${command}" ON ${table} FOR ${command}
        ${command === "INSERT" ? "WITH CHECK" : "USING"} (true)`);
    await service.sql(`GRANT ALL ON ALL TABLES IN SCHEMA ${service.schema} TO ${service.schema}`);
    await allow("troupe_format", "SELECT");
    for (const command of ["SELECT", "INSERT", "UPDATE"]) {
      for (const table of ["troupe_entries", "troupe_members"]) await allow(table, command);
    }
    await assert.rejects(joinMember(service, pool, "early"), /troupe_members from DELETE/);
    await allow("troupe_members", "DELETE");
    const table = await (await joinMember(service, pool)).open();
    const remove = () => table.save("k", { entries: [["c", "01", null]] });
    await assert.rejects(remove(), /policies for all four commands/);
    await allow("troupe_entries", "DELETE");
    await table.save("k", { entries: [["c", "01", "1"]] });
    await remove();
    assert.deepEqual(await service.sql("TABLE troupe_entries"), []);
  });

  it("restores the row of troupe_format, or names it", async () => {
    await using service = await open();
    const pool = await restrict(service);
    await service.sql("TRUNCATE troupe_format");
    await assert.rejects(joinMember(service, pool), /troupe_format is empty\. Run: INSERT/);
    await joinMember(service);
    assert.deepEqual(await service.sql("TABLE troupe_format"), [{ version: 1 }]);
  });

  it("corrects and reports the shards of imported alarms", async () => {
    await using service = await open();
    const { database, warnings } = await joinMember(service);
    await service.sql(
      "INSERT INTO troupe_state VALUES ('a', 'p', 0, '1', 5), ('a', 'q', -1, '1', 6)",
    );
    const list = (shards: number[]) => database.listAlarms("a", shards, { alarm: 0, key: "" }, 9);
    assert.deepEqual(await list([0]), []);
    assert.equal((await list([shardOf("p", 256), shardOf("q", 256)])).length, 2);
    assert.match(warnings.join(), /"shard" of troupe_state is wrong/);
  });
});
