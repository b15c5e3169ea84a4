// Loads the CBOR library on demand.

import { MessageCodec } from "../messages.ts";

export async function loadMessageCodec(): Promise<MessageCodec> {
  return new MessageCodec(await import("cborg"), await import("cborg/taglib"));
}
