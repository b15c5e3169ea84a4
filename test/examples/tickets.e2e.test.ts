import assert from "node:assert/strict";
import process from "node:process";
import { test } from "node:test";
import type { Page } from "playwright-core";
import { startDatabase } from "../support/databases/databases.ts";
import { startExample } from "../support/example_server.ts";
import { needs } from "../distributed/singleton/databases/requirement.ts";
import { noBrowser, openPage } from "../support/browser.ts";
import { eventually } from "../support/eventually.ts";
import { tempDir } from "../support/temp_dir.ts";
import { barriersOf } from "../web/page/played.ts";

// The slow test covers the failures of the bank, whose retries take real seconds here.
process.env.BANK_FAILURE_RATE = "0";

const seat = (page: Page, name: string) => page.getByRole("button", { name, exact: true });

test("the shop on SQLite charges once for a payment that is repeated after SIGKILL", async () => {
  await using dir = await tempDir();
  await using first = await startExample("tickets", { folder: dir.path });
  const { body } = await first.request("POST /hold?show=lear&seat=1&buyer=ada");
  const pay = `POST /pay?show=lear&buyer=ada&booking=${body.booking}`;
  assert.deepEqual((await first.request(pay)).body, { status: "pending" });
  await first.stop("SIGKILL");

  await using second = await startExample("tickets", { folder: dir.path });
  await eventually("the sale", async () => (await second.request(pay)).body.status === "paid");
  assert.equal((await second.request("GET /wallet?buyer=ada")).body.balance, 90);
  for (const [seat, status] of [[1, 409], [0, 409], [25, 409], ["x", 409], ["", 400]]) {
    const reply = await second.request(`POST /hold?show=lear&buyer=bob&seat=${seat}`);
    assert.equal(reply.status, status, `seat ${seat}`);
  }
  const readiness = { ready: true, members: [] };
  assert.deepEqual((await second.request("GET /ready")).body, [readiness, readiness]);
  const watching = assert.rejects((await fetch(`${second.url}/watch?show=lear`)).text());
  assert.equal(await second.stop("SIGTERM"), 0);
  await watching;
});

test("a seat bought through one replica changes on another's page, also after a move", {
  skip: noBrowser || needs("postgres").skip,
}, async () => {
  await using database = await startDatabase("postgres");
  await using first = await startExample("tickets", { databasePort: database.port });
  const [{ id }] = await database.run("SELECT id FROM troupe_members");
  await using second = await startExample("tickets", { databasePort: database.port });
  await eventually("the first move", async () => {
    const [{ members }] = (await second.request("GET /ready")).body;
    return members.some(({ isLocal, shards }) => isLocal && shards > 0);
  });
  // Find a show that stays on the first replica, so that stopping that replica moves the show.
  for (let show = 0; show < 40; show++) {
    await second.request(`POST /hold?show=${show}&seat=15&buyer=cy`);
  }
  const [{ key }] = await database.run(
    `SELECT key FROM troupe_state JOIN troupe_shards USING (name, shard) WHERE owner = '${id}'`,
  );
  await using ada = await openPage(`${first.url}/?show=${key}&buyer=ada`);
  await using bob = await openPage(`${second.url}/?show=${key}&buyer=bob`, { width: 320 });

  await seat(bob.page, "7 free").waitFor();
  await seat(ada.page, "7 free").click();
  await seat(bob.page, "7 held").click();
  await bob.page.getByText("Seat 7 is taken").waitFor();
  await seat(ada.page, "7 held").press("Enter");
  await seat(bob.page, "7 sold").waitFor();
  await ada.page.getByText("ada has €90").waitFor();
  assert.deepEqual(await barriersOf(bob.page), []);
  assert.deepEqual(ada.wrong, []);

  await ada.page.close();
  const [code] = await Promise.all([first.stop("SIGTERM"), bob.page.waitForRequest(/watch/)]);
  assert.equal(code, 0);
  await seat(bob.page, "8 free").click();
  await seat(bob.page, "8 held").waitFor();
  await seat(bob.page, "7 sold").waitFor();
});
