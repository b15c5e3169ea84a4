// Replaces the live-mode backend of `lab/cluster/` in the browser, which cannot run a real cluster.

export function openLiveStage(): Promise<never> {
  return Promise.reject(
    new Error("Live mode is not available in the browser. Use simulation instead."),
  );
}
