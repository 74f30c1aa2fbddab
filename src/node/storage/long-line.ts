/**
 * Writes and reads one line of JSON in parts. A large map inside an array or another map is a single line of an old
 * state file. As one string, that line would stall the node, and could exceed V8's limit of 512 MB.
 */

import { isPlainObject } from '../../protocol/values/kind.js';

/** Base64 text is decoded in parts of this size, which is a multiple of four. */
const partBytes = 1 << 16;

const itemsPerPart = 1024;

/** Strings whose concatenation is `JSON.stringify(value)`. Long arrays are split, unless they are inside an array. */
export function* jsonParts(value: unknown): Generator<string> {
  if (Array.isArray(value) && value.length > itemsPerPart) {
    for (let at = 0; at < value.length; at += itemsPerPart)
      yield (at === 0 ? '[' : ',') + JSON.stringify(value.slice(at, at + itemsPerPart)).slice(1, -1);
    yield ']';
  } else if (typeof value === 'object' && value !== null && isPlainObject(value)) {
    const defined = Object.entries(value).filter(([, field]) => field !== undefined);
    yield '{';
    for (const [i, [name, field]] of defined.entries()) {
      yield `${i === 0 ? '' : ','}${JSON.stringify(name)}:`;
      yield* jsonParts(field);
    }
    yield '}';
  } else yield JSON.stringify(value);
}

const [newline, quote, comma, colon, backslash] = [0x0a, 0x22, 0x2c, 0x3a, 0x5c];
const [openList, closeList, openObject, closeObject] = [0x5b, 0x5d, 0x7b, 0x7d];

/** The position after the string, number or keyword at `start`, or -1 if it does not end within `bytes`. */
const scalarEnd = (bytes: Buffer, start: number): number => {
  if (bytes[start] !== quote) {
    for (let at = start; at < bytes.length; at++)
      if (bytes[at] === comma || bytes[at] === closeList || bytes[at] === closeObject) return at;
    return -1;
  }
  for (let at = bytes.indexOf(quote, start + 1); at >= 0; at = bytes.indexOf(quote, at + 1)) {
    let escapes = 0;
    while (bytes[at - escapes - 1] === backslash) escapes++;
    if (escapes % 2 === 0) return at + 1;
  }
  return -1;
};

const objectOf = (namesAndValues: readonly unknown[]): unknown =>
  Object.fromEntries(
    Array.from({ length: namesAndValues.length / 2 }, (_, i) => namesAndValues.slice(2 * i, 2 * i + 2)),
  );

/** Decodes Base64 in parts, because one byte string can have more text than a string may hold. */
const decodedInParts = (text: Buffer): Uint8Array => {
  const padding = text.subarray(-2).filter((byte) => byte === 0x3d).length;
  const bytes = new Uint8Array((3 * text.length) / 4 - padding);
  const target = Buffer.from(bytes.buffer);
  for (let at = 0; at < text.length; at += partBytes)
    target.write(text.toString('latin1', at, at + partBytes), (3 * at) / 4, 'base64');
  return bytes;
};

/** Parses an array or an object without whitespace. It does not validate the syntax, because the file has a digest. */
export class LongLineParser {
  /** The items of the innermost open container, and of those around it. */
  #items: unknown[] = [];
  readonly #outer: unknown[][] = [];
  #isAfterColon = false;
  /** Whether the newline has been read. */
  isDone = false;

  /** The result of `JSON.parse` for the line, once it is done. The text of a long `#bytes` is already decoded. */
  get value(): unknown {
    return this.#items[0];
  }

  /** Reads whole tokens up to the newline, and returns the number of bytes that it has read. May throw on bad text. */
  read(bytes: Buffer): number {
    let at = 0;
    for (; at < bytes.length && !this.isDone; at++) {
      const byte = bytes[at];
      if (byte === newline) this.isDone = true;
      else if (byte === openList || byte === openObject) {
        this.#outer.push(this.#items);
        this.#items = [];
      } else if (byte === closeList || byte === closeObject) {
        // The copy has no spare capacity.
        const closed = byte === closeList ? this.#items.slice() : objectOf(this.#items);
        this.#items = this.#outer.pop() ?? [];
        this.#items.push(closed);
      } else if (byte === comma || byte === colon) this.#isAfterColon = byte === colon;
      else {
        const end = scalarEnd(bytes, at);
        if (end < 0) break;
        const isLongBytes = end - at > partBytes && this.#isAfterColon && this.#items.at(-1) === '#bytes';
        this.#items.push(
          isLongBytes ? decodedInParts(bytes.subarray(at + 1, end - 1)) : JSON.parse(bytes.toString('utf8', at, end)),
        );
        at = end - 1;
      }
    }
    return at;
  }
}
