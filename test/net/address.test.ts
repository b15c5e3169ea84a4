import assert from "node:assert/strict";
import { test } from "node:test";
import type { Registry } from "../../src/actor/mod.ts";
import { actor } from "../../src/actor/mod.ts";
import { ClusterNetwork } from "../../src/cluster/network.ts";
import { NetworkNote } from "../../src/cluster/network_note.ts";
import { parseAddress } from "../../src/net/address.ts";

test("addresses are read as people and networks write them; what is none is the fault of whoever typed it", () => {
  for (
    const [text, host, port] of [
      ["192.0.2.7:4711", "192.0.2.7", 4711],
      ["[2001:db8::1]:80", "2001:db8::1", 80],
      ["/ip4/192.0.2.7/tcp/4711/p2p/12D3Koo", "192.0.2.7", 4711],
    ] as const
  ) {
    assert.deepEqual(parseAddress(text), { host, port });
  }
  for (const text of ["192.0.2.7", "4711", "192.0.2.7:99999", ""]) {
    assert.throws(() => parseAddress(text), { code: "invalid_option" }, text);
  }
});

test("a gateway that starts again listens where it was told to, at the port that it had", async () => {
  for (
    const [told, had, again] of [
      ["0.0.0.0:0", "192.0.2.7:4711", "0.0.0.0:4711"],
      [undefined, "192.0.2.7:4711", "192.0.2.7:4711"],
    ] as const
  ) {
    const args = {
      machine: "north",
      terms: "-",
      secret: new Uint8Array(1),
      join: [],
      ...(told && { listen: told }),
    };
    const network = new ClusterNetwork({
      gateway: actor(() => ({})) as never,
      args,
      note: new NetworkNote("nowhere/network"),
      learner: false,
    });
    const place = { key: "k", network: "one", addresses: [had, "198.51.100.7:4711"] };
    const gateway = { ask: { opened: () => Promise.resolve(place) } };
    await network.open({ via: () => ({ with: () => gateway }) } as unknown as Registry);
    assert.deepEqual((network.spec.args as typeof args & { listen: string }).listen, again);
  }
});
