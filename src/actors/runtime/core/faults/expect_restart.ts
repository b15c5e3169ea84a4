// Makes calls by name wait during a restart that was requested from outside the supervisor.

import type { AnyRef, Membership, Registry } from "../../../mod.ts";
import { ancestorsGroup } from "../../../node/nested_names.ts";

/**
 * Keeps `name` expected until the result is disposed of. A supervisor stops expecting the name at
 * `terminateChild`, because it cannot know that `restartChild` will follow.
 *
 * @param nestedNames the names that restart together with `name`, if it is a supervisor
 */
export function expectRestart(
  registry: Registry,
  name: string,
  supervisor: AnyRef,
  nestedNames: readonly string[] = [],
): Disposable {
  // The registry may be down, so its reply is not awaited. At worst, calls do not wait.
  const claims = [
    ...[name, ...nestedNames].map((each) => registry.expect(each, supervisor)),
    ...nestedNames.map((each) => registry.join(ancestorsGroup(each), supervisor)),
  ].map((claim) => claim.catch(() => undefined));
  const withdraw = (claim: Membership | undefined): void => claim?.[Symbol.dispose]();
  return { [Symbol.dispose]: () => claims.forEach((claim) => void claim.then(withdraw)) };
}
