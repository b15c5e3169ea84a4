import assert from "node:assert/strict";
import { test } from "node:test";
import type { ActorId, NodeId } from "../../../../src/actor.ts";
import {
  type AnnouncerContext,
  RegistryAnnouncer,
} from "../../../../src/actors/runtime/core/registry_controls.ts";

test("a new thread is not notified of a registry whose thread has exited", async () => {
  const told: string[] = [];
  const living = new Set(["main", "t1"]);
  const tell = (node: string) => (id: string) => void told.push(`${node}: ${id}`);
  const announcer = new RegistryAnnouncer({
    nodes: () => [...living] as NodeId[],
    kernel: (node: NodeId) => ({
      with: () => ({ ask: { registryIs: (id: string) => Promise.resolve(tell(node)(id)) } }),
    }),
    sender: { tell: () => {}, findTransaction: () => undefined },
  } as unknown as AnnouncerContext);
  await announcer.announce("t1/1" as ActorId);
  announcer.threadStarted("t2" as NodeId);
  living.delete("t1");
  announcer.threadStarted("t3" as NodeId);
  assert.deepEqual(told, ["main: t1/1", "t1: t1/1", "t2: t1/1"]);
});
