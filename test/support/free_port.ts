import { randomInt } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:net";

/**
 * Returns a loopback port that was free a moment ago. The port is below the ephemeral range, so the
 * operating system does not give it to another socket while its server restarts.
 */
export async function freePort(): Promise<number> {
  for (let attempt = 1;; attempt++) {
    const port = randomInt(20_000, 32_000);
    const server = createServer().listen(port, "127.0.0.1");
    try {
      await once(server, "listening");
    } catch (error) {
      if (attempt === 20) throw error;
      continue;
    }
    await once(server.close(), "close");
    return port;
  }
}
