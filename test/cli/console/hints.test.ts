import assert from "node:assert/strict";
import { test } from "node:test";
import { findCommand } from "../../../src/cli/console/run_line.ts";
import { ConsoleSession, type SessionOptions } from "../../../src/cli/console/session.ts";
import { NoTrackerError } from "../../../src/p2p/peer/errors.ts";

test("the console suggests the command fault for the name of a fault", () => {
  assert.throws(() => findCommand(["pause", "tracker"]), /did you mean "fault pause tracker"\?/);
});

test("without a tracker, the console names the stopped peer instead of an unsafe repair", () => {
  const view = () => [{ id: "peer-1", up: true }, { id: "peer-2", up: false }];
  const options = { cluster: { view, peers: ["peer-1", "peer-2"] }, peer: "peer-1" };
  const session = new ConsoleSession(options as unknown as SessionOptions);
  const error = new NoTrackerError("list net", 5_000);
  assert.doesNotMatch(error.message, /unsafe/);
  assert.equal(session.hintFor(error), 'Not running: peer-2. Run "restart peer-2"');
});
