// Two actors that keep a secret in memory. It survives a crash only while the other one has it.

import { actor, child, supervisor } from "../../../src/actor.ts";
import type { SystemModule, SystemModuleOptions } from "../../../src/lab.ts";

type Mirror = { offer(): void; hasSecret(): boolean };

const NAMES = ["a", "b"];
const otherThan = (name: string): string => name === "a" ? "b" : "a";

/** @param started the names that have started before, and so have lost the secret */
const createMirror = (name: string, started: Set<string>) =>
  actor((ctx): Mirror => {
    let hasSecret = !started.has(name);
    started.add(name);
    ctx.emit("state", { hasSecret });
    const tick = (): void => {
      if (hasSecret) ctx.registry.via<Mirror>(otherThan(name)).tell.offer();
      ctx.after(20, tick);
    };
    ctx.after(20, tick);
    return {
      offer() {
        hasSecret = true;
        ctx.emit("state", { hasSecret });
      },
      hasSecret: () => hasSecret,
    };
  });

export const root: SystemModule["root"] = () => {
  const started = new Set<string>();
  return supervisor(
    { intensity: 1_000 },
    NAMES.map((name) => child({ id: name, name, start: createMirror(name, started) })),
  );
};

const RULES: Record<string, SystemModuleOptions> = {
  none: {},
  survivable: { mayCrash: (name, states) => states[otherThan(name)]?.hasSecret === true },
  never: { mayCrash: () => false },
  throws: { mayCrash: (_name, states) => states["c"].hasSecret },
};

export const options: SystemModule["options"] = ({ params }) => RULES[String(params["rule"])]!;

export const checks: SystemModule["checks"] = {
  async kept({ registry }) {
    const asks = NAMES.map((name) => registry.via<Mirror>(name).ask.hasSecret());
    return (await Promise.all(asks)).includes(true);
  },
};
