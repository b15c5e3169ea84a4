// Fails early with a helpful message if Deno denies access to environment variables. Otherwise, a
// dependency that reads them would fail with an obscure stack trace.

interface WithDeno {
  readonly Deno?: { readonly env: { toObject(): unknown } };
}

try {
  (globalThis as WithDeno).Deno?.env.toObject();
} catch {
  const needs = "--allow-env --allow-read --allow-write=.troupe --allow-sys";
  const error = new Error(
    `troupe needs permission to read environment variables. Run Deno with -A, or ${needs}`,
  );
  // Omit the stack trace, which does not help the user.
  error.stack = `${error}`;
  throw error;
}
