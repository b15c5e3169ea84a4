import type { ActorSystem, AnyRef, NameRef } from "../../../../src/actor.ts";
import { keyed, supervisor } from "../../../../src/actor.ts";
import { type CaseHost, caseHost } from "../threads/host.ts";

/** Runs every actor that a case spawns as a key. */
export function keys(): CaseHost {
  const threads = caseHost();
  return {
    ...threads,
    createSystem: async (options) => spawningKeys(await threads.createSystem(options)),
    skip: (thing) =>
      thing === "createPool()"
        ? "a pool's thread is not a key"
        : thing === "calls to a dead actor" && "the next call starts a new actor",
  };
}

/** Returns a view of `system` whose `spawn()` starts a key, and returns a ref by name to it. */
export function spawningKeys(system: ActorSystem): ActorSystem {
  const actors = new Map<string, AnyRef>();
  let count = 0;
  const overrides = {
    async spawn(start, args, options) {
      const spec = keyed({ name: `keys-${count++}`, start, args: () => args, ...options });
      await system.spawn(supervisor({}, [spec]));
      const ref = system.registry.via(spec, "only");
      await ref.with({ timeout: Infinity }).ask.noSuchMethod().catch(() => {});
      const running = (await system.registry.whereis(ref.name))!;
      actors.set(running.id, running);
      return withIdOf(running, ref);
    },
    kill: ({ id }: AnyRef) => system.kill(actors.get(id)!),
    stop: ({ id }: AnyRef) => system.stop(actors.get(id)!),
  };
  return new Proxy(system, {
    get: (_, name) => overrides[name] ?? system[name]?.bind?.(system) ?? system[name],
  });
}

function withIdOf(running: AnyRef, ref: NameRef<never>): NameRef<never> {
  const derive = ref.with.bind(ref);
  return Object.assign(ref, {
    id: running.id,
    node: running.node,
    as: () => ref,
    with: (options) => withIdOf(running, derive(options)),
  });
}
