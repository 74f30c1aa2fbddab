/** Reads the common tokens of a checkpoint's JSON lines without building objects. It declines anything unusual. */
import { textMethods } from '../platform/byte-text.js';
import { decodeBase64 } from './base64.js';

const [quote, zero, backslash] = [0x22, 0x30, 0x5c];
const { slice: latin1Slice } = textMethods('latin1');

/** Holds a text with escapes, or decoded bytes. Longer ones are declined. */
const scratch = new Uint8Array(512);

const views: Uint8Array[] = [];
const viewOf = (length: number): Uint8Array => (views[length] ??= scratch.subarray(0, length));

/** After a method has declined, `at` is undefined. */
export class LineScanner {
  at = 0;
  readonly #bytes: Uint8Array;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  /** Consumes `ascii` if it comes next. */
  skip(ascii: string): boolean {
    const { at } = this;
    const bytes = this.#bytes;
    for (let i = 0; i < ascii.length; i++) if (bytes[at + i] !== ascii.charCodeAt(i)) return false;
    this.at = at + ascii.length;
    return true;
  }

  /** A natural number of up to 15 digits. */
  nat(): number | undefined {
    const start = this.at;
    const bytes = this.#bytes;
    let n = 0;
    let at = start;
    for (let digit = (bytes[at] as number) - zero; digit >= 0 && digit <= 9; digit = (bytes[++at] as number) - zero)
      n = 10 * n + digit;
    this.at = at;
    return at === start || at - start > 15 ? undefined : n;
  }

  /** A string of printable ASCII characters and NULs. If it equals `likely`, the result is that same string. */
  text(likely = ''): string | undefined {
    const bytes = this.#bytes;
    let { at } = this;
    if (bytes[at++] !== quote) return undefined;
    let length = 0;
    let isLikely = true;
    for (let code = bytes[at++] as number; code !== quote; code = bytes[at++] as number) {
      if (code === backslash) {
        this.at = at;
        if (!this.skip('u0000')) return undefined;
        at = this.at;
        code = 0;
      } else if (!(code >= 0x20 && code < 0x7f)) return undefined;
      if (length === scratch.length) return undefined;
      isLikely &&= length < likely.length && likely.charCodeAt(length) === code;
      scratch[length++] = code;
    }
    this.at = at;
    return isLikely && length === likely.length ? likely : latin1Slice.call(scratch, 0, length);
  }

  /** A Base64 string of at most `lengthMax` bytes, which must fit the scratch area. Valid until the next call. */
  base64(lengthMax: number): Uint8Array | undefined {
    const bytes = this.#bytes;
    if (bytes[this.at] !== quote) return undefined;
    const start = this.at + 1;
    const endMax = start + 4 * Math.ceil(lengthMax / 3);
    let end = start;
    while (end <= endMax && bytes[end] !== quote) end += 4;
    if (end > endMax) return undefined;
    this.at = end + 1;
    const decoded = decodeBase64(bytes, start, end, viewOf);
    return decoded !== undefined && decoded.length <= lengthMax ? decoded : undefined;
  }
}
