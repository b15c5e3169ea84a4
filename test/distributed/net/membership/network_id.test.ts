import assert from "node:assert/strict";
import { test } from "node:test";
import {
  compareNetworks,
  encodeOwnNetwork,
  type NetworkVerdict,
} from "../../../../src/distributed/net/membership/network_id.ts";

test("encodeOwnNetwork() marks the ID as a probe, except for a founder", () => {
  assert.equal(encodeOwnNetwork({ id: "own", isFounder: false }), "~own");
  assert.equal(encodeOwnNetwork({ id: "own", isFounder: true }), "own");
});

test("compareNetworks() abandons a network only while a machine that is no founder starts", () => {
  type Verdicts = [founder: NetworkVerdict, starting: NetworkVerdict, running: NetworkVerdict];
  const [either, trusted, untrusted] = [[true, false], [true], [false]];
  const table: [received: string | undefined, trust: boolean[], ...Verdicts][] = [
    ["own", either, "confirm", "confirm", "confirm"],
    ["~own", trusted, "confirm", "confirm", "confirm"],
    ["~own", untrusted, "confirm", "postpone", "unconfirmed"],
    ["other", either, "reject", "switch", "reject"],
    ["~other", either, "reject", "switch", "reject"],
    [undefined, either, "confirm", "reject", "reject"],
  ];
  for (const [received, trust, founder, starting, running] of table) {
    for (const isTrusted of trust) {
      const compare = (isFounder: boolean, isStarting: boolean): NetworkVerdict =>
        compareNetworks({ id: "own", isFounder, received, isStarting, isTrusted });
      assert.deepEqual(
        [compare(true, true), compare(true, false), compare(false, true), compare(false, false)],
        [founder, founder, starting, running],
        `${received}, trusted: ${isTrusted}`,
      );
    }
  }
});
