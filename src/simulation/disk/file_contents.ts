// The contents of a simulated file, stored in pages that copies of the contents share.

import { haveSameBytes } from "../../actors/codec/buffers.ts";
import { sharedCopy } from "./shared_blocks.ts";

/** File contents that are computed whenever they are read, and so occupy no memory. */
export interface GeneratedContent {
  /** The size in bytes. */
  readonly length: number;
  /**
   * Fills `into` with the bytes that start at `position`. The range lies within `length`, and must
   * yield the same bytes on every call.
   */
  read(into: Uint8Array, position: number): void;
}

const PAGE_BYTES = 2 ** 16;

/**
 * A page is never modified, only replaced. Bytes beyond the end of a short or missing page are
 * zero. Generated content supplies a page from the same positions of its own.
 */
type Page = Uint8Array | GeneratedContent | undefined;

/** The bytes of a file. A clone copies no bytes, and a write copies only the pages that it changes. */
export class FileContents {
  #pages: Page[] = [];
  #length = 0;

  /** Copies `content` if it is an array. */
  static of(content: Uint8Array | GeneratedContent): FileContents {
    const contents = new FileContents();
    if (isBytes(content)) contents.write(sharedCopy(content), 0);
    else {
      contents.#pages = Array(Math.ceil(content.length / PAGE_BYTES)).fill(content);
      contents.#length = content.length;
    }
    return contents;
  }

  get length(): number {
    return this.#length;
  }

  clone(): FileContents {
    const clone = new FileContents();
    clone.#pages = this.#pages.slice();
    clone.#length = this.#length;
    return clone;
  }

  /** Returns a copy of all bytes. */
  toBytes(): Uint8Array {
    const bytes = new Uint8Array(this.#length);
    this.read(bytes, 0);
    return bytes;
  }

  /** Returns the number of bytes read, which is less than `into.length` at the end of the file. */
  read(into: Uint8Array, position: number): number {
    const length = Math.max(0, Math.min(into.length, this.#length - position));
    for (let done = 0; done < length;) {
      const at = position + done;
      const offset = at % PAGE_BYTES;
      const part = into.subarray(done, Math.min(length, done + PAGE_BYTES - offset));
      const page = this.#pages[Math.floor(at / PAGE_BYTES)];
      if (page === undefined) part.fill(0);
      else if (isBytes(page)) {
        const stored = page.subarray(offset, offset + part.length);
        part.set(stored);
        part.fill(0, stored.length);
      } else page.read(part, at);
      done += part.length;
    }
    return length;
  }

  /** Compares all bytes, except for those of the pages that both contents share. */
  equals(other: FileContents): boolean {
    if (other.#length !== this.#length) return false;
    const pageBytes = Math.min(PAGE_BYTES, this.#length);
    const [ours, theirs] = [new Uint8Array(pageBytes), new Uint8Array(pageBytes)];
    for (let i = 0; i * PAGE_BYTES < this.#length; i++) {
      if (isSamePage(this.#pages[i], other.#pages[i])) continue;
      const length = this.read(ours, i * PAGE_BYTES);
      other.read(theirs, i * PAGE_BYTES);
      if (!haveSameBytes(ours.subarray(0, length), theirs.subarray(0, length))) return false;
    }
    return true;
  }

  /**
   * A write beyond the end of the file fills the gap with zeros. The caller must not modify `bytes`
   * afterwards, because whole pages are not copied.
   */
  write(bytes: Uint8Array, position: number): void {
    if (bytes.length === 0) return;
    const end = position + bytes.length;
    if (end > this.#length) this.resize(end);
    for (let start = position - position % PAGE_BYTES; start < end; start += PAGE_BYTES) {
      const part = bytes.subarray(Math.max(0, start - position), start + PAGE_BYTES - position);
      const length = Math.min(PAGE_BYTES, this.#length - start);
      let page = part;
      if (part.length < length) {
        page = new Uint8Array(length);
        this.read(page, start);
        page.set(part, Math.max(0, position - start));
      }
      this.#pages[start / PAGE_BYTES] = page;
    }
  }

  /** Truncates the contents, or extends them with zeros. */
  resize(length: number): void {
    const kept = Math.min(length, this.#length);
    const lastIndex = Math.floor(kept / PAGE_BYTES);
    // Store exactly the kept part of the last page, so that whatever follows it reads as zeros.
    const last = new Uint8Array(kept % PAGE_BYTES);
    this.read(last, lastIndex * PAGE_BYTES);
    this.#pages.length = lastIndex;
    this.#pages.push(last);
    this.#length = length;
  }
}

function isSamePage(a: Page, b: Page): boolean {
  if (a === undefined || b === undefined || !isBytes(a) || !isBytes(b)) return a === b;
  return a.buffer === b.buffer && a.byteOffset === b.byteOffset && a.length === b.length;
}

function isBytes(content: Uint8Array | GeneratedContent): content is Uint8Array {
  return !("read" in content);
}
