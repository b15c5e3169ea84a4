// Decides whether the console output of simulated nodes is printed, in addition to being traced.

/**
 * A test that calls `runSchedule()` sees the output of its nodes. The command line and the worker
 * threads switch that off, because they print results, and perform many runs.
 */
export const consoleEcho: { isEnabled: boolean } = { isEnabled: true };
