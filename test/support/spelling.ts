import process from "node:process";

/** Runs `work`, and returns the warnings that it caused. */
export async function warningsIn(work: () => unknown): Promise<string[]> {
  const told: string[] = [];
  const hear = ({ message }: Error): void => void told.push(message);
  process.on("warning", hear);
  try {
    await work();
    // Warnings are emitted in a later turn of the event loop.
    await new Promise((resolve) => setImmediate(resolve));
  } finally {
    process.off("warning", hear);
  }
  return told;
}

/**
 * Runs `work`, and returns each misspelled option with its suggestion, such as `timout timeout`.
 */
export async function misspeltIn(work: () => Promise<unknown>): Promise<string[]> {
  return (await warningsIn(work)).flatMap((message) => {
    const [, option, meant] = /^Unknown option "(\w+)" is ignored\. Did you mean "(\w+)"\?$/
      .exec(message) ?? [];
    return option === undefined ? [] : [`${option} ${meant}`];
  });
}
