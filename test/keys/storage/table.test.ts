import { test } from "node:test";
import { MemoryStore } from "../../../src/keys/storage/sqlite/memory_rows.ts";
import { delayAll } from "../keeper/fake_storage.ts";
import { checkTable, checkTableLimits } from "./table_contract.ts";

test("the table in memory follows the contract", async () => {
  const store = new MemoryStore();
  const open = (name: string) => Promise.resolve(delayAll(store.rows(name)));
  await checkTable(open, 1, 40);
  await checkTableLimits(open);
});
