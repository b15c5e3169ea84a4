// Deno prints errors only after the last test of a process, and has no custom reporters. Its
// `node:test` defines tests through `Deno.test()` and `step()`, so the errors can be observed there.

/**
 * Calls `onFailure` when a test that is defined after this call throws. The test's result does not
 * change.
 *
 * @param {(title: string, error: unknown) => Promise<void>} onFailure
 */
export function watchFailures(onFailure) {
  /** @param {Deno.TestDefinition} definition @param {readonly string[]} ancestors */
  function watch(definition, ancestors) {
    const titles = [...ancestors, definition.name];
    /** @param {Deno.TestContext} context */
    async function fn(context) {
      try {
        await definition.fn({ ...context, step: (step) => context.step(watch(step, titles)) });
      } catch (error) {
        await onFailure(titles.join(" > "), error);
        throw error;
      }
    }
    return { ...definition, fn };
  }

  const define = Deno.test;
  Deno.test = Object.assign((definition) => define(watch(definition, [])), define);
}
