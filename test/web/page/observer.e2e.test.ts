import assert from "node:assert/strict";
import { test } from "node:test";
import type { Locator, Page } from "playwright-core";
import { barriersOf, PATIENT } from "./played.ts";
import { eventually } from "../../support/eventually.ts";
import { noBrowser, openPage } from "../../support/browser.ts";
import { ON_WINDOWS } from "../../support/system.ts";
import { createSandbox, type Program, type Sandbox } from "../../actors/observer/processes.ts";

const MARKUP = "<img src=x onerror=document.title='taken'>";
const CLI = "../../../src/cli/main.ts";

async function startWatch(sandbox: Sandbox): Promise<Program & { readonly url: string }> {
  const watch = await sandbox.start(CLI, ["watch", "--json"]);
  return { ...watch, url: JSON.parse(watch.greeting).page };
}

function rowOf(page: Page, name: string): Locator {
  return page.getByRole("row").filter({ has: page.getByRole("button", { name, exact: true }) });
}

test("the observer crashes actors of the example service, and shows the restart and the stack", {
  skip: noBrowser,
}, async () => {
  await using sandbox = await createSandbox();
  const settings = { TROUPE_OBSERVE: "1", FAULTS: "1", PORT: "0", THREADS: "1" };
  await sandbox.start("../../../examples/service/main.ts", [], settings);
  await using opened = await openPage((await startWatch(sandbox)).url, { width: 1440 });
  const { page, wrong } = opened;
  await page.getByRole("region", { name: "Pools" }).getByText("1 of 1 thread ready").waitFor();
  assert.equal(await page.title(), "service: troupe");

  const incidents = page.getByRole("region", { name: "Crashes and restarts" });
  for (const name of ["quota", "thumbnails/0"]) {
    await rowOf(page, name).click();
    await page.getByRole("button", { name: `Crash ${name}` }).dblclick();
    await incidents.getByText(`${name} crashed`).waitFor();
    await incidents.getByText(`The supervisor restarts ${name}`).waitFor();
    await rowOf(page, name).getByText("1 restart", { exact: true }).waitFor();
  }
  assert.equal(await incidents.locator("pre").count(), 0, "an injected crash has no stack");
  await page.getByText("2 crashes").waitFor();
  assert.equal(await incidents.locator(".repeats").count(), 0, "a double click injects one crash");

  assert.deepEqual(await barriersOf(page), []);
  await page.setViewportSize({ width: 390, height: 844 });
  assert.equal(await page.evaluate("document.documentElement.scrollWidth"), 390);
  assert.deepEqual(wrong, []);
});

test("the observer of a read-only system shows markup as text, queues and running methods", {
  skip: noBrowser,
}, async () => {
  await using sandbox = await createSandbox();
  const program = await sandbox.startSystem({ observe: true });
  const { url } = await startWatch(sandbox);
  await program.command("fail");
  await program.command("queue");
  await using opened = await openPage(url, { width: 1440 });
  const { page, wrong } = opened;

  await rowOf(page, "cart").getByText(/^wait\(\) \d/).waitFor();
  await rowOf(page, "cart").getByRole("cell", { name: "3", exact: true }).waitFor();
  await page.getByText(`${MARKUP} crashed`).waitFor();
  assert.match(
    await page.locator("pre").innerText(),
    /<b>boom<\/b>\n\s+at Object\.fail.*\n\s+\.\.\. \d+ frames in troupe/,
  );
  await rowOf(page, MARKUP).click();
  await page.getByRole("heading", { name: MARKUP }).waitFor();
  assert.equal(await page.locator("img").count(), 0);
  assert.equal(await page.getByRole("button", { name: /^Crash/ }).count(), 0);
  assert.deepEqual(wrong, []);

  const refused = await fetch(new URL("crash", url), { method: "POST", body: "cart" });
  assert.match(await refused.text(), /read-only/);
  const guessed = await fetch(new URL("/guess/update", url));
  assert.equal(guessed.status, 403);
  await guessed.body?.cancel();
});

test(
  "the observer shows 10,000 keyed actors as one searchable row, and renders only the rows in view",
  {
    skip: noBrowser,
  },
  async () => {
    await using sandbox = await createSandbox();
    await (await sandbox.startSystem({ observe: true })).command("crowd");
    await using opened = await openPage((await startWatch(sandbox)).url, { width: 1440 });
    const { page, wrong } = opened;
    await page.getByRole("heading", { name: "10,211 actors" }).waitFor();
    await rowOf(page, "user/*").getByText("10,000 actors").waitFor();
    await rowOf(page, "last").waitFor();
    await page.getByRole("button", { name: "Children of rooms" }).click();
    await rowOf(page, "last").waitFor({ state: "detached" });
    assert.ok(await page.getByRole("row").count() < 50);
    await page.getByRole("table").evaluate((table) => table.scrollTo(0, table.scrollHeight));
    await rowOf(page, "last").waitFor();
    await page.getByLabel("Find an actor").fill("User/98");
    await page.getByRole("row").nth(1).getByText("user/98", { exact: true }).waitFor();
    const notice = await page.getByText("Only the first matches in user/*").boundingBox();
    assert.ok(notice!.y < (await page.getByRole("table").boundingBox())!.y, "it is out of view");
    await page.getByLabel("Find an actor").fill("user/9876");
    await rowOf(page, "user/9876").waitFor();
    assert.equal(await page.getByRole("row").count(), 2);
    assert.deepEqual(wrong, []);
  },
);

const noSuspension = noBrowser || (ON_WINDOWS && "Windows cannot suspend a process with a signal");

test("the observer reports a suspended program, its recovery and its exit", {
  skip: noSuspension,
}, async () => {
  await using sandbox = await createSandbox();
  const program = await sandbox.startSystem({ observe: { name: "shop" } });
  const watch = await startWatch(sandbox);
  await using opened = await openPage(watch.url);
  const { page } = opened;
  const live = page.getByText("live", { exact: true });
  await live.waitFor();
  program.child.kill("SIGSTOP");
  await page.getByRole("alert").getByText("shop is not responding").waitFor();
  program.child.kill("SIGCONT");
  await live.waitFor();
  program.child.stdin!.end();
  await page.getByRole("alert").getByText("The connection to shop is lost").waitFor();
  assert.equal(await watch.exited, 0);
  await rowOf(page, "cart").waitFor();
});

test("the live page of a cluster reports a suspended cluster, whichever process serves it", {
  skip: noSuspension,
}, async () => {
  await using sandbox = await createSandbox();
  const up = await sandbox.start(CLI, ["up", "-n", "1", "--page", "--no-console", "--json"]);
  for (const url of [JSON.parse(up.greeting).page, (await startWatch(sandbox)).url]) {
    await using opened = await openPage(url);
    const { page } = opened;
    await page.getByRole("button", { name: /^peer-1, tracker/ }).waitFor();
    up.child.kill("SIGSTOP");
    const notice = page.getByRole("alert").getByText("does not answer");
    await notice.waitFor();
    up.child.kill("SIGCONT");
    await notice.waitFor({ state: "detached" });
  }
});

for (const access of [[], ["write"]]) {
  test(`the observer shows the problems of keys, and their data only if allowed (${access})`, {
    skip: noBrowser,
  }, async () => {
    await using sandbox = await createSandbox();
    await sandbox.start("./fixtures/orders.ts", access);
    const { url } = await startWatch(sandbox);
    await fetch(new URL("keys?child=order&key=ada&action=delete", url));
    await using opened = await openPage(url, { width: 1440 });
    const { page, wrong } = opened;
    const problems = page.getByRole("region", { name: "Durable keys" });
    const details = page.getByRole("region", { name: "Selected actor" });
    await problems.getByText(/alarms are up to 10.* late/).waitFor();
    await problems.getByRole("button", { name: "order/ada" }).click();
    await details.getByText(access.length > 0 ? "secret <img" : 'storedKeys: "read"').waitFor();
    await details.getByText("on the next message").waitFor();
    assert.equal(await page.locator("img").count(), 0);
    if (access.length === 0) return assert.doesNotMatch(await page.innerText("main"), /secret/);

    await page.getByRole("searchbox").fill("ol");
    await page.locator(".matches").getByRole("button", { name: "order/old" }).click();
    await details.getByText('"v1"').waitFor();
    assert.deepEqual(await barriersOf(page), []);
    await page.setViewportSize({ width: 390, height: 844 });
    assert.equal(await page.evaluate("document.documentElement.scrollWidth"), 390);
    assert.deepEqual(wrong, []);
  });
}

test("the observer's first screen shows a paused queue and a backlog", {
  skip: noBrowser,
}, async () => {
  await using sandbox = await createSandbox();
  await sandbox.start("./fixtures/queues.ts", [":memory:", "plant"]);
  await using opened = await openPage((await startWatch(sandbox)).url, { width: 1440 });
  const { page, wrong } = opened;
  await page.getByLabel("Summary").getByText("233 jobs waiting").waitFor();
  for (const width of [1440, 390]) {
    await page.setViewportSize({ width, height: 844 });
    for (const cause of [/mail: .* paused \(50 waiting/, /sms: .* rate limit \(40 waiting/]) {
      const { y, height } = (await page.getByRole("listitem").getByText(cause).boundingBox())!;
      assert.ok(y + height < 844, `${cause} is at ${y} for a width of ${width}`);
    }
  }
  assert.deepEqual(wrong, []);
});

test("the observer counts a block outside actors, and admits that a blocked thread hides keys", {
  skip: noBrowser,
}, async () => {
  await using sandbox = await createSandbox();
  const program = await sandbox.startSystem({ observe: true, threads: { p: { size: 1 } } });
  await program.command("blockPool");
  await using opened = await openPage((await startWatch(sandbox)).url, { width: 1440 });
  const { page, wrong } = opened;
  await rowOf(page, "user/*").getByText("stale: its thread does not reply").waitFor();
  await rowOf(page, "user/*").getByText("30 actors").waitFor();
  await rowOf(page, "user/0").getByText(/^block\(\)/).waitFor();
  await page.getByLabel("Find an actor").fill("user/17");
  await rowOf(page, "user/17").getByText(/^stale/).waitFor();
  await page.getByLabel("Find an actor").fill("user/unknown");
  await page.getByText(/Thread t\d+ does not reply, so actors may be missing/).waitFor();
  assert.equal(await page.getByText("No actor matches").count(), 0);
  assert.match((await sandbox.troupe("tree")).stdout, /user\/\*.*stale[^]*actors may be missing/);

  const summary = page.getByRole("region", { name: "Summary" });
  await eventually("a blocked main thread", async () => {
    await program.command("blockMain");
    return /\b([3-9]\d|100) ?%/.test(await summary.innerText());
  }, PATIENT);
  assert.deepEqual(wrong, []);
});
