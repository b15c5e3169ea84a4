// Decides whether the console output of simulated nodes is printed, in addition to being traced.

/**
 * A test that calls `runSchedule()` sees the output of its nodes. The command line and the worker
 * threads switch that off, except for a command that performs a single run.
 */
export const consoleEcho: { isEnabled: boolean } = { isEnabled: true };

/** Prints the output of simulated nodes until disposal. */
export function echoConsole(): Disposable {
  const { isEnabled } = consoleEcho;
  consoleEcho.isEnabled = true;
  return { [Symbol.dispose]: () => void (consoleEcho.isEnabled = isEnabled) };
}
