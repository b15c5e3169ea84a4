import assert from "node:assert/strict";
import { test } from "node:test";
import { ConsoleSession, type SessionOptions } from "../../../src/cli/console/session.ts";
import { NoTrackerError } from "../../../src/p2p/peer/errors.ts";

test("without a tracker, the console names the stopped peer instead of an unsafe repair", () => {
  const view = () => [{ id: "peer-1", up: true }, { id: "peer-2", up: false }];
  const options = { cluster: { view, peers: ["peer-1", "peer-2"] }, peer: "peer-1" };
  const session = new ConsoleSession(options as unknown as SessionOptions);
  const error = new NoTrackerError("list net", 5_000);
  assert.doesNotMatch(error.message, /unsafe/);
  assert.equal(session.hintFor(error), 'Not running: peer-2. Run "restart peer-2"');
});
