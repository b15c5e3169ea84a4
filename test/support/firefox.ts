// Drives Firefox through WebDriver BiDi. Playwright needs commands that Firefox ESR 153 lacks.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { createInterface } from "node:readline";
import { eventually } from "./eventually.ts";
import { tempDir } from "./temp_dir.ts";

/** As long as a busy machine may take. */
const PATIENT = { timeoutMs: 60_000 };

/** The pages need no host but loopback, and captions then follow each other without animation. */
const PREFERENCES = `user_pref("network.dns.disabled", true);
user_pref("ui.prefersReducedMotion", 1);
`;

// deno-lint-ignore no-explicit-any
type Reply = any;

/** Starts a headless Firefox with a new profile, and opens `url` in its only tab. */
export async function openInFirefox(executable: string, url: string) {
  await using stack = new AsyncDisposableStack();
  const profile = stack.use(await tempDir());
  await profile.write("user.js", PREFERENCES);
  const flags = ["--headless", "--profile", profile.path, "--remote-debugging-port", "0"];
  const child = spawn(executable, flags, { stdio: ["ignore", "ignore", "pipe"] });
  await once(child, "spawn");
  const exited = once(child, "exit");
  stack.defer(async () => void (child.kill(), await exited));
  const output: string[] = [];
  createInterface(child.stderr).on("line", (line) => output.push(line));
  const address = await eventually(
    "Firefox",
    () => /ws:\/\/\S+/.exec(output.join("\n"))?.[0],
    PATIENT,
  );
  const socket = stack.adopt(new WebSocket(`${address}/session`), (socket) => socket.close());
  await once(socket, "open");

  const received: Reply[] = [];
  socket.onmessage = ({ data }) => received.push(JSON.parse(data));
  let lastId = 0;
  async function send(method: string, params: object): Promise<Reply> {
    const id = ++lastId;
    socket.send(JSON.stringify({ id, method, params }));
    const reply = await eventually(method, () => received.find((one) => one.id === id), PATIENT);
    assert.equal(reply.type, "success", `${method}: ${reply.message}`);
    return reply.result;
  }
  const listEvents = (method: string): Reply[] =>
    received.filter((one) => one.method === method).map(({ params }) => params);

  await send("session.new", { capabilities: {} });
  await send("session.subscribe", { events: ["log.entryAdded", "browsingContext.downloadEnd"] });
  const downloadBehavior = { type: "allowed", destinationFolder: profile.path };
  await send("browser.setDownloadBehavior", { downloadBehavior });
  const { context } = await send("browsingContext.create", { type: "tab" });
  await send("browsingContext.setViewport", { context, viewport: { width: 1280, height: 760 } });
  await send("browsingContext.navigate", { context, url, wait: "complete" });

  /** Waits for an element whose text matches, and returns a reference to it. */
  function find(selector: string, text: RegExp = /^/): Promise<{ readonly sharedId: string }> {
    const expression = `[...document.querySelectorAll(${JSON.stringify(selector)})]
      .find((element) => !element.disabled && ${text}.test(element.textContent))
    `;
    return eventually(`${selector} with ${text}`, async () => {
      const { result } = await send("script.evaluate", {
        expression,
        target: { context },
        awaitPromise: false,
      });
      return result?.sharedId && { sharedId: result.sharedId };
    }, PATIENT);
  }

  async function click(selector: string, text?: RegExp): Promise<void> {
    const element = await find(selector, text);
    await send("script.callFunction", {
      functionDeclaration: '(element) => element.scrollIntoView({ block: "center" })',
      arguments: [element],
      target: { context },
      awaitPromise: false,
    });
    const actions = [
      { type: "pointerMove", x: 0, y: 0, origin: { type: "element", element } },
      { type: "pointerDown", button: 0 },
      { type: "pointerUp", button: 0 },
    ];
    await send("input.performActions", {
      context,
      actions: [{ type: "pointer", id: "mouse", actions }],
    });
  }

  const resources = stack.move();
  return {
    find,
    click,
    /** Sends any other command about the tab. */
    send: (method: string, params: object = {}) => send(method, { context, ...params }),
    /** Clicks a button, and returns the content of the file that it saves. */
    async download(selector: string, text?: RegExp): Promise<string> {
      const before = listEvents("browsingContext.downloadEnd").length;
      await click(selector, text);
      const { filepath } = await eventually(
        "the file",
        () => listEvents("browsingContext.downloadEnd")[before],
        PATIENT,
      );
      return await readFile(filepath, "utf8");
    },
    listErrors: (): string[] =>
      listEvents("log.entryAdded").filter(({ level }) => level === "error").map(({ text }) => text),
    [Symbol.asyncDispose]: () => resources.disposeAsync(),
  };
}
