// Checks that the stack of a failed call names the function that awaited the call.

import assert from "node:assert/strict";

async function checkout(call: () => Promise<unknown>): Promise<void> {
  await call();
}

function failureOf(call: () => Promise<unknown>): Promise<Error & { code?: string }> {
  return checkout(call).then(() => assert.fail("the call succeeded"), (error) => error);
}

/** Returns the stack of the error of `call`, which a function named `checkout` awaits. */
export async function stackOf(call: () => Promise<unknown>): Promise<string> {
  return String((await failureOf(call)).stack);
}

/** Asserts that `call` fails with `code`, and that the stack names its caller. Returns the stack. */
export async function assertNamesCaller(
  code: string | undefined,
  call: () => Promise<unknown>,
): Promise<string> {
  const error = await failureOf(call);
  const stack = String(error.stack);
  assert.equal(error.code, code, stack);
  assert.match(stack, /^ +at (async )?checkout /m);
  return stack;
}
