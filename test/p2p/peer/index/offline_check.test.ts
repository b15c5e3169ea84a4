import assert from "node:assert/strict";
import { test } from "node:test";
import { OfflineCheck } from "../../../../src/p2p/peer/index/scan/offline_check.ts";

test("a bare mount point stays offline if its disk returns before the files are counted", async () => {
  const mounted = { kind: "folder", mounted: true, device: "usb" };
  const indexed = (
    name,
    file,
  ) => [`/share/${name}`, { names: [name], entry: { content: { file } } }];
  const stats = {
    "/share": { kind: "directory", device: "main" },
    "/share/usb": { kind: "directory", device: "usb" },
    "/share/usb/photo": { kind: "file", size: 1 },
  };
  const context = {
    ctx: {
      disk: { stat: (path) => Promise.resolve(stats[path]), list: () => Promise.resolve([]) },
    },
    index: new Map([indexed("usb", mounted), indexed("usb/photo", { size: 1 })]),
    folders: {
      states: { offline: () => new Map(), takeConfirmed: () => new Set() },
      path: () => "/share",
      configuredPath: (_folder, name) => `/share/${name}`,
      pathIn: (_folder, name) => `/share/${name}`,
    },
  };
  const isOffline = (seen) =>
    new OfflineCheck(context, 0, { isDue: () => false }).isOffline("usb", seen);
  assert.equal(await isOffline({ kind: "folder", device: "main" }), true);
  assert.equal(await isOffline(mounted), false);
});
