// Makes calls by name wait during a restart that was requested from outside the supervisor.

import type { AnyRef, Registry } from "../../../mod.ts";

/**
 * Keeps `name` expected until the result is disposed of. A supervisor stops expecting the name at
 * `terminateChild`, because it cannot know that `restartChild` will follow.
 */
export function expectRestart(registry: Registry, name: string, supervisor: AnyRef): Disposable {
  // The registry may be down, so its reply is not awaited. At worst, calls do not wait.
  const expected = registry.expect(name, supervisor).catch(() => undefined);
  return { [Symbol.dispose]: () => void expected.then((claim) => claim?.[Symbol.dispose]()) };
}
