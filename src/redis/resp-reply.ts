/** Replies of the Redis protocol, in RESP2 and RESP3. */
import { textOfKey } from '../key-value/commands.js';
import { compact } from '../spec/bytes.js';

/** The reply to a command. */
export type Reply =
  | { readonly tag: 'simple'; readonly text: string }
  /** The message starts with an upper-case code, by default `ERR`. `mayHaveCommitted`: a script must not run again. */
  | { readonly tag: 'error'; readonly message: string; readonly mayHaveCommitted?: true }
  /** A string can hold an integer beyond the safe range. */
  | { readonly tag: 'integer'; readonly value: number | string }
  /** Null: there is no such value. RESP3 marks verbatim text as meant for people. */
  | { readonly tag: 'bulk'; readonly value: Uint8Array | string | null; readonly isVerbatim?: boolean }
  /** Null: there is no array. `versions` has one entry per item, because a HELLO inside MULTI changes the version. */
  | {
      readonly tag: 'array';
      readonly items: readonly Reply[] | null;
      readonly isSet?: boolean;
      /** RESP3 marks what a subscriber receives. */
      readonly isPush?: boolean;
      /** The items are separate replies to one command, and have no header. */
      readonly isInline?: boolean;
      readonly versions?: readonly RespVersion[];
    }
  /** A complete reply that a script's thread has already encoded for this connection. */
  | { readonly tag: 'encoded'; readonly bytes: Uint8Array }
  /** Pairs of keys and values; in RESP2 a flat array. */
  | { readonly tag: 'map'; readonly pairs: readonly (readonly [Reply, Reply])[] };

/** The version of the protocol that a connection speaks. */
export type RespVersion = 2 | 3;

export const ok: Reply = { tag: 'simple', text: 'OK' };
export const nil: Reply = { tag: 'bulk', value: null };
export const integer = (value: number | string): Reply => ({ tag: 'integer', value });
export const bulk = (value: Uint8Array | string | null): Reply => ({ tag: 'bulk', value });
export const verbatim = (value: string): Reply => ({ tag: 'bulk', value, isVerbatim: true });
export const array = (items: readonly Reply[]): Reply => ({ tag: 'array', items });
/** A map with these fields, in order. */
export const record = (fields: Readonly<Record<string, Reply>>): Reply => ({
  tag: 'map',
  pairs: Object.entries(fields).map(([name, value]) => [bulk(name), value]),
});
export const errorReply = (message: string): Reply => ({ tag: 'error', message });
/** The error for a command that the node cannot execute yet. `why` is one sentence. */
export const loadingReply = (why: string): Reply => errorReply(`LOADING ${why}`);

/** Values from this size on are written as they are, and not copied into text. */
const wholeBytesMin = 4096;

/** Keeps an error on one line. A character above one byte is removed too, since its low byte could be a line feed. */
const oneLine = (text: string): string => text.replace(/[\r\n\u0100-\uffff]/g, ' ');

const arrayType = ({ isSet, isPush }: Extract<Reply, { tag: 'array' }>): string => {
  if (isPush === true) return '>';
  return isSet === true ? '~' : '*';
};

/** Coalesces replies into few socket writes. Strings are latin1, with one character per byte. */
export class ReplyWriter {
  #pieces: (Buffer | string)[] = [];
  #text = '';
  #bytes = 0;

  /** Bytes that wait to be taken. */
  get bytes(): number {
    return this.#bytes + this.#text.length;
  }

  /** Adds a reply. */
  write(reply: Reply, version: RespVersion): void {
    switch (reply.tag) {
      case 'simple':
        this.#text += reply === ok ? '+OK\r\n' : `+${reply.text}\r\n`;
        return;
      case 'error':
        this.#text += `-${oneLine(reply.message)}\r\n`;
        return;
      case 'integer':
        this.#text += `:${reply.value}\r\n`;
        return;
      case 'bulk':
        if (reply.isVerbatim === true && version === 3) this.#bulk(`txt:${reply.value}`, version, '=');
        else this.#bulk(reply.value, version, '$');
        return;
      case 'array':
        if (reply.items === null) this.#text += version === 3 ? '_\r\n' : '*-1\r\n';
        else {
          if (reply.isInline !== true)
            this.#text += `${version === 3 ? arrayType(reply) : '*'}${reply.items.length}\r\n`;
          for (const [i, item] of reply.items.entries()) this.write(item, reply.versions?.[i] ?? version);
        }
        return;
      case 'encoded':
        this.#raw(reply.bytes);
        return;
      case 'map':
        this.#text += version === 3 ? `%${reply.pairs.length}\r\n` : `*${reply.pairs.length * 2}\r\n`;
        for (const [key, value] of reply.pairs) {
          this.write(key, version);
          this.write(value, version);
        }
    }
  }

  /** Takes what was gathered, in order. */
  take(): readonly (Buffer | string)[] {
    const pieces = this.#text === '' ? this.#pieces : [...this.#pieces, this.#text];
    this.#pieces = [];
    this.#text = '';
    this.#bytes = 0;
    return pieces;
  }

  #bulk(value: Uint8Array | string | null, version: RespVersion, type: '$' | '='): void {
    if (value === null) {
      this.#text += version === 3 ? '_\r\n' : '$-1\r\n';
      return;
    }
    const bytes = typeof value === 'string' ? Buffer.from(value) : value;
    this.#text += `${type}${bytes.length}\r\n`;
    this.#raw(bytes);
    this.#text += '\r\n';
  }

  #raw(bytes: Uint8Array): void {
    if (bytes.length < wholeBytesMin) this.#text += textOfKey(bytes);
    else {
      // A view would keep its whole buffer alive while it is queued, but the socket counts only its length.
      const { buffer, byteOffset, length } = compact(bytes);
      this.#pieces.push(this.#text, Buffer.from(buffer, byteOffset, length));
      this.#bytes += this.#text.length + bytes.length;
      this.#text = '';
    }
  }
}
