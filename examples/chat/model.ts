/** A stand-in for a language model. Replace it with a call to your provider's streaming API. */

const TOKEN_INTERVAL_MS = 150;

/** Yields a reply word by word, until `signal` is aborted. */
export async function* generate(prompt: string, signal: AbortSignal): AsyncGenerator<string> {
  const reply = `You wrote "${prompt}". A real model would have more to say about that.`;
  for (const token of reply.split(/(?= )/)) {
    await new Promise((resolve) => setTimeout(resolve, TOKEN_INTERVAL_MS));
    signal.throwIfAborted();
    yield token;
  }
}
