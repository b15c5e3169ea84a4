import assert from "node:assert/strict";
import { it } from "node:test";
import {
  actor,
  createSystem,
  keyed,
  keyedStatus,
  postgresStorage,
  supervisor,
} from "../../../../src/mod.ts";
import { sendAmongRejectedCalls, sendRejectedValue } from "../../keeper/rejections.ts";
import { checkOverdueNames } from "../../storage/table_contract.ts";
import { eventually } from "../../../support/eventually.ts";
import { joinMember, message } from "./member.ts";
import { describeOnServer, type Service } from "./service.ts";

/** Creates another database with the service's schema, and returns its name. */
async function createDatabase(service: Service, options = ""): Promise<string> {
  const database = `${service.schema}_other`;
  await service.sql(`CREATE DATABASE ${database} TEMPLATE template0 ${options}`);
  await service.createPool({ database }).query(`CREATE SCHEMA ${service.schema}`);
  return database;
}

describeOnServer("sent messages on PostgreSQL", (open) => {
  it("are kept as failed if a constraint rejects their value", async () => {
    await using service = await open();
    const storage = postgresStorage(service.createPool(), { schema: service.schema, ttl: 60_000 });
    const forbid = () => service.sql(`ALTER TABLE troupe_state ADD CHECK (value NOT LIKE '%bad%')`);
    assert.match(await sendRejectedValue(storage, forbid), /check constraint/);
  });

  it("take effect while a constraint rejects the changes of calls", async () => {
    await using service = await open();
    const storage = postgresStorage(service.createPool(), { schema: service.schema, ttl: 60_000 });
    const forbid = () => service.sql(`ALTER TABLE troupe_state ADD CHECK (value NOT LIKE '%bad%')`);
    await sendAmongRejectedCalls(storage, forbid);
  });

  it("reach a child through another pool, but not one that has left the schema or database", async () => {
    await using service = await open();
    const [{ schema }, database] = [service, await createDatabase(service)];
    await service.sql(`CREATE SCHEMA ${schema}_mail`);
    async function post(mailSchema: string, pool = service.createPool()) {
      let hasArrived = false;
      const start = actor((ctx) => ({
        post: () => void ctx.registry.via("mail/a").send.deliver(),
        deliver: () => void (hasArrived = true),
      }));
      const root = supervisor({}, [
        keyed({
          name: "shop",
          start,
          storage: postgresStorage(service.createPool(), { schema, ttl: 60_000 }),
        }),
        keyed({
          name: "mail",
          start,
          storage: postgresStorage(pool, { schema: mailSchema, ttl: 60_000 }),
        }),
      ]);
      await using system = await createSystem({ root, onCrash: false });
      for (const name of ["shop", "mail"]) {
        await eventually(name, async () => (await keyedStatus(system.registry, name)).ready);
      }
      await system.registry.via("shop/a").with({ timeout: 30_000 }).ask.post();
      await eventually("the message", () => hasArrived);
    }
    await post(schema);
    await assert.rejects(post(`${schema}_mail`), /Cannot send to "mail"/);
    await assert.rejects(post(schema, service.createPool({ database })), /Cannot send to "mail"/);
  });

  it("are listed by name when they are overdue", async () => {
    await using service = await open();
    const member = await joinMember(service);
    await checkOverdueNames(await member.open(), (time) => member.database.listOverdueNames(time));
  });

  it("record any error in a LATIN1 database, which causes a warning", async () => {
    await using service = await open();
    const database = await createDatabase(service, "ENCODING 'LATIN1' LOCALE 'C'");
    const pool = service.createPool({ database });
    const sql = (text) => pool.query(`SET search_path = ${service.schema}; ${text}`);
    const member = await joinMember({ ...service, sql }, pool);
    const table = await member.open();
    await table.send(message("k"));
    const [head] = await table.readMessages("k", "queued", 0, 1);
    const error = "new → shipped 😀 \ufffd é \\u0041";
    await table.save("k", { progress: [{ ...head, error }] });
    assert.equal((await table.readMessages("k", "queued", 0, 1))[0].error, error);
    assert.match(member.warnings.join(), /encoding is LATIN1/);
  });
});
