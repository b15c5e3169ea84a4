// Injects faults into single methods of the simulated disks.

import type { Disk } from "../../../../src/actors/mod.ts";
import { DiskModel } from "../../../../src/simulation/disk/disk_model.ts";
import type { FoldersWorld } from "../../cluster/folders_world.ts";

type Methods = Required<Disk>;

/**
 * Replaces a method of all simulated disks until the result is disposed. A peer binds the disk's
 * methods when it starts, so restart the peer afterwards.
 *
 * @param patch receives the original method, followed by the arguments of the call
 */
export function patchDisk<K extends keyof Methods>(
  { cluster }: FoldersWorld,
  name: K,
  patch: (
    this: Disk,
    original: Methods[K],
    ...args: Parameters<Methods[K]>
  ) => ReturnType<Methods[K]>,
): Disposable {
  const prototype = Object.getPrototypeOf(cluster.disk(1).direct);
  const original = prototype[name];
  let isActive = true;
  prototype[name] = function (this: Disk, ...args: Parameters<Methods[K]>) {
    return isActive ? patch.call(this, original.bind(this), ...args) : original.apply(this, args);
  };
  return {
    [Symbol.dispose]: () => {
      isActive = false;
      prototype[name] = original;
    },
  };
}

/** Gives directories a creation time, which simulated disks lack. Restart the peers afterwards. */
export function addCreationTimes(world: FoldersWorld): Disposable {
  const { find } = DiskModel.prototype;
  // The time of the first lookup becomes part of the inode number, which `stat` reports.
  DiskModel.prototype.find = function (...args) {
    const inode = find.apply(this, args);
    const isNew = inode.kind === "directory" && !inode.number.includes("@");
    return isNew ? Object.assign(inode, { number: `${inode.number}@${inode.mtime}` }) : inode;
  };
  const patch = patchDisk(world, "stat", async (stat, path) => {
    const found = await stat(path);
    if (found?.kind !== "directory") return found;
    // The fraction avoids the round times that only FAT disks have.
    return { ...found, born: Math.floor(Number(found.inode.split("@")[1])) + 0.5 };
  });
  return {
    [Symbol.dispose]: () => {
      DiskModel.prototype.find = find;
      patch[Symbol.dispose]();
    },
  };
}
