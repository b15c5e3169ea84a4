// Corrects the advice in the error of a start that timed out, for the parts of a cluster itself.

import { isError } from "../../actors/util/is_error.ts";
import { CHILD_SUPERVISOR } from "./supervision/settings.ts";

/** The runtime's last sentence about a timeout, which recommends an option of `spawn()`. */
const START_TIMEOUT_ADVICE = /(?<=\. )[^.\n]*[Rr]aise startTimeout.*/;

const OVERLOAD_ADVICE =
  "The machine or its disk may be overloaded. Use fewer peers, or close other programs";

/**
 * Replaces the advice in `error` and its causes, and returns `error`. The errors of the actors in
 * the option `children` stay as they are, because those actors accept `startTimeout`.
 */
export function adviseOnSlowStart(error: unknown): unknown {
  const chain = new Set<Error & { readonly id?: unknown }>();
  for (let each = error; isError(each) && !chain.has(each); each = each.cause) chain.add(each);
  if ([...chain].some(({ id }) => id === CHILD_SUPERVISOR)) return error;
  for (const each of chain) {
    if (!START_TIMEOUT_ADVICE.test(each.message)) continue;
    each.message = each.message.replace(START_TIMEOUT_ADVICE, OVERLOAD_ADVICE);
    each.stack &&= each.stack.replace(START_TIMEOUT_ADVICE, OVERLOAD_ADVICE);
  }
  return error;
}
