// Reads the data that is embedded in elements of the HTML page.

export function readJson<T>(id: string): T {
  return JSON.parse(document.getElementById(id)!.textContent!) as T;
}

/** Decodes the gzipped, base64-encoded text that is embedded in the element with the given `id`. */
export function readPacked(id: string): Response {
  const packed = atob(document.getElementById(id)!.textContent!);
  // The data can be megabytes long, and `Uint8Array.from` is 30 times slower than this loop.
  const bytes = new Uint8Array(packed.length);
  for (let i = 0; i < packed.length; i++) bytes[i] = packed.charCodeAt(i);
  return new Response(new Blob([bytes]).stream().pipeThrough(new DecompressionStream("gzip")));
}
