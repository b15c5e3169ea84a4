// Runs two clients against the store, and checks that each read returns the last write.

import { child, fromModule, supervisor } from "troupe";
import { assertLinearizable, register } from "troupe/testing";

const store = new URL("./store.js", import.meta.url);
const onThread = (name, args) =>
  child({ id: name, name, start: fromModule(store, name), args, placement: "thread" });

export const root = ({ folder }) =>
  supervisor({ intensity: 20 }, [onThread("replica", `${folder}/value.json`), onThread("primary")]);

export async function work(run) {
  const primary = run.registry.via("primary");
  await run.workload({
    clients: [primary, primary],
    operations: { read: () => [], write: (random) => [random.below(100)] },
    pause: 200,
  });
}

export const checks = {
  linearizable: (run) => assertLinearizable(run.history.operations, register(0)),
};
