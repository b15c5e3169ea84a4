// Replaces the live-mode backend of `lab/run/` in the browser, which cannot run a real cluster.

export function openLiveStage(): Promise<never> {
  return Promise.reject(
    new Error("Live mode is not available in the browser. Use simulation instead."),
  );
}
