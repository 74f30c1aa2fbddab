/**
 * An incremental parser for Redis commands: RESP2 arrays of bulk strings, and inline commands. Its limits bound its
 * memory. Protocol errors have Redis's messages, and end the connection as they do in Redis.
 */
import { inlineCommand } from './inline-command.js';

/** Bounds on what a client may send. */
export interface RespLimits {
  /** The longest argument. A longer one is skipped, so that the command can get a specific error. */
  readonly argumentBytesMax: number;
  /** The longest argument that is skipped. A longer one is a protocol error. */
  readonly skippedBytesMax: number;
  /** Arguments of one command, its name included. */
  readonly argumentsMax: number;
  /** Bytes of all arguments of one command. */
  readonly commandBytesMax: number;
  /** The client still has to authenticate, and may only send commands that are about as small as AUTH. */
  readonly isUnauthenticated?: boolean;
}

/** Redis's limits for a client that has not authenticated. */
const unauthenticatedArgumentsMax = 10;
const unauthenticatedArgumentBytesMax = 16_384;

/**
 * The next item of the input. A command has at least one argument, and its arguments may be views of the input.
 * Oversized arguments are replaced by empty ones. `skipped` is the index of the first of those, or -1.
 */
export type Parsed =
  | {
      readonly tag: 'command';
      readonly args: readonly Uint8Array[];
      readonly bytes: number;
      readonly skipped: number;
    }
  /** The client speaks HTTP: nothing that follows may be executed. */
  | { readonly tag: 'http' }
  /** A protocol error. The rest of the input is ignored. */
  | { readonly tag: 'error'; readonly message: string }
  | { readonly tag: 'more' };

const more: Parsed = { tag: 'more' };

/** The longest line, for both inline commands and length headers. */
const lineBytesMax = 65_536;

/** The memory overhead of each argument. */
export const argumentBytes = 256;

/** The initial buffer size for an argument that arrives in pieces. */
const partBytesMin = 4096;

/** The bytes that are scanned for a line end before falling back to `indexOf`. */
const shortLineBytes = 16;

/** The most digits that the fast path of `integerIn` handles. */
const shortDigits = 9;

const [star, dollar, carriageReturn, newline, zero] = [0x2a, 0x24, 0x0d, 0x0a, 0x30];

const nothing = new Uint8Array();

/** The most argument slots to preallocate. Pushing to an empty array would allocate 17. */
const fewArguments = 8;

/** One connection's input. */
export class RespParser {
  readonly #limits: RespLimits;
  /** Not a Buffer, whose `length` and `buffer` V8 would look up on every access. */
  #input: Uint8Array = nothing;
  #memory = nothing.buffer as ArrayBufferLike;
  #at = 0;
  /** Whether an argument is a view of the input. Even a short view keeps the whole input in memory. */
  #isViewed = false;
  /** Bytes of earlier input of which arguments are views. */
  #viewedBytes = 0;
  /** The arguments that the current array still lacks; -1 outside an array. */
  #missing = -1;
  /** Only the first `#argsCount` are filled. */
  #args: Uint8Array[] = [];
  #argsCount = 0;
  #argsBytes = 0;
  /** The length of the current argument; -1 until it is known. */
  #length = -1;
  /** The received part of an incomplete argument. Pieces are copied into one buffer, so small ones add no overhead. */
  #part: Uint8Array = nothing;
  #partBytes = 0;
  /** The index of the command's first skipped argument, or -1. */
  #skipped = -1;
  /** Whether the current argument is being skipped. Decided once, because the limit may drop meanwhile. */
  #skipping = false;
  #failed: Parsed | undefined;

  constructor(limits: RespLimits) {
    this.#limits = limits;
  }

  /** The parser's memory: unconsumed input and an incomplete command. */
  get heldBytes(): number {
    const args = this.#argsBytes + argumentBytes * this.#argsCount;
    return this.#input.length + this.#viewedBytes + args + this.#part.length;
  }

  /**
   * Returns and resets the size of the input that only returned commands keep alive. The caller must account for it
   * until the last of those commands is done.
   */
  takeViewedBytes(): number {
    if (this.#argsCount > 0) return 0;
    const bytes = this.#viewedBytes;
    this.#viewedBytes = 0;
    return bytes;
  }

  /** The declared length of the argument that is being gathered, or 0. */
  get expectedBytes(): number {
    return this.#skipping ? 0 : Math.max(0, this.#length);
  }

  /** Releases all buffered input. */
  clear(): void {
    this.#goOnWith(nothing);
    this.#viewedBytes = 0;
    this.#startOver();
  }

  /** Whether there is input that `next` has not consumed. */
  get unread(): boolean {
    return this.#at < this.#input.length;
  }

  /** Adds input, which must not change afterwards. */
  push(chunk: Buffer): void {
    if (this.unread) this.#goOnWith(joined(this.#input.subarray(this.#at), chunk));
    else this.#goOnWith(new Uint8Array(chunk.buffer, chunk.byteOffset, chunk.length));
  }

  #goOnWith(input: Uint8Array): void {
    if (this.#isViewed) this.#viewedBytes += this.#input.length;
    this.#isViewed = false;
    this.#memory = input.buffer;
    this.#input = input;
    this.#at = 0;
  }

  /** The next command, or `more` if it is incomplete. */
  next(): Parsed {
    if (this.#failed !== undefined) return this.#failed;
    const parsed = this.#next();
    if (parsed.tag === 'error' || parsed.tag === 'http') {
      this.#failed = parsed;
      this.#goOnWith(nothing);
      this.#startOver();
    } else if (parsed === more && !this.unread) this.#goOnWith(nothing);
    return parsed;
  }

  #next(): Parsed {
    for (;;) {
      if (this.#missing < 0) {
        if (!this.unread) return more;
        const inline = this.#input[this.#at] !== star;
        const start = this.#at;
        const end = this.#line();
        if (end < 0) return this.#lineTooLong(inline ? 'too big inline request' : 'too big mbulk count string');
        const parsed = inline ? inlineIn(this.#input.subarray(start, end)) : this.#startArray(start + 1, end);
        // An empty command has no answer.
        if (parsed !== undefined) return parsed;
      } else if (this.#missing === 0) return this.#take();
      else {
        const parsed = this.#argument();
        if (parsed !== undefined) return parsed;
      }
    }
  }

  /** The arguments that were gathered. */
  #take(): Parsed {
    const parsed: Parsed = { tag: 'command', args: this.#args, bytes: this.#argsBytes, skipped: this.#skipped };
    this.#startOver();
    return parsed;
  }

  #startOver(): void {
    this.#missing = -1;
    this.#args = [];
    this.#argsCount = 0;
    this.#argsBytes = 0;
    this.#skipped = -1;
    this.#length = -1;
    this.#part = nothing;
    this.#partBytes = 0;
  }

  #startArray(start: number, end: number): Parsed | undefined {
    const count = integerIn(this.#input, start, end);
    if (count === undefined || count > this.#limits.argumentsMax) return protocolError('invalid multibulk length');
    if (count > unauthenticatedArgumentsMax && this.#limits.isUnauthenticated === true)
      return protocolError('unauthenticated multibulk length');
    if (count <= 0) return undefined;
    this.#missing = count;
    this.#args = new Array(Math.min(count, fewArguments));
    return undefined;
  }

  /** Reads one argument. Returns `undefined` once it is complete. */
  #argument(): Parsed | undefined {
    if (this.#length < 0) {
      if (!this.unread) return more;
      const first = this.#input[this.#at] as number;
      if (first !== dollar) return protocolError(`expected '$', got '${printable(first)}'`);
      const start = this.#at + 1;
      const end = this.#line();
      if (end < 0) return this.#lineTooLong('too big bulk count string');
      const length = integerIn(this.#input, start, end);
      const { argumentBytesMax, skippedBytesMax, commandBytesMax } = this.#limits;
      if (length === undefined || length < 0 || length > Math.max(argumentBytesMax, skippedBytesMax)) {
        return protocolError('invalid bulk length');
      }
      if (length > unauthenticatedArgumentBytesMax && this.#limits.isUnauthenticated === true)
        return protocolError('unauthenticated bulk length');
      this.#skipping = length > argumentBytesMax;
      if (!this.#skipping && this.#argsBytes + length > commandBytesMax)
        return protocolError(`the command is larger than the limit of ${commandBytesMax} bytes`);
      this.#length = length;
    }
    // Includes the trailing CRLF, which Redis does not validate either.
    const wanted = this.#length + 2 - this.#partBytes;
    if (this.#skipping) return this.#skip(wanted);
    const isWhole = this.#at + wanted <= this.#input.length;
    if (isWhole && this.#partBytes === 0) {
      // Not `subarray`, which costs a third more.
      this.#add(new Uint8Array(this.#memory, this.#input.byteOffset + this.#at, this.#length));
      this.#isViewed = true;
      this.#at += wanted;
      return undefined;
    }
    const piece = this.#input.subarray(this.#at, this.#at + wanted);
    this.#at += piece.length;
    this.#keep(piece);
    if (!isWhole) return more;
    this.#add(this.#part.subarray(0, this.#length));
    return undefined;
  }

  #add(argument: Uint8Array): void {
    this.#args[this.#argsCount++] = argument;
    this.#argsBytes += argument.length;
    this.#missing--;
    this.#length = -1;
    this.#part = nothing;
    this.#partBytes = 0;
  }

  /** Skips the remaining `wanted` bytes of an argument. Returns `undefined` once all have arrived. */
  #skip(wanted: number): Parsed | undefined {
    const came = Math.min(wanted, this.#input.length - this.#at);
    this.#at += came;
    this.#partBytes += came;
    if (came < wanted) return more;
    if (this.#skipped < 0) this.#skipped = this.#argsCount;
    this.#add(nothing);
    return undefined;
  }

  /** Buffers a piece of the current argument. */
  #keep(piece: Uint8Array): void {
    const needed = this.#partBytes + piece.length;
    if (needed > this.#part.length) {
      const grown = Buffer.allocUnsafeSlow(
        Math.min(this.#length + 2, Math.max(2 * this.#part.length, needed, partBytesMin)),
      );
      grown.set(this.#part.subarray(0, this.#partBytes));
      this.#part = grown;
    }
    this.#part.set(piece, this.#partBytes);
    this.#partBytes = needed;
  }

  /** Consumes a line and returns its end, excluding the terminator. Returns -1 if it is incomplete or too long. */
  #line(): number {
    const start = this.#at;
    let end = start;
    // Nearly every line is a short number: finding its end costs less here than the call into native code.
    while (end < start + shortLineBytes && this.#input[end] !== newline) end++;
    if (this.#input[end] !== newline) end = this.#input.indexOf(newline, end);
    if (end < 0 || end - start > lineBytesMax) return -1;
    this.#at = end + 1;
    return end > start && this.#input[end - 1] === carriageReturn ? end - 1 : end;
  }

  #lineTooLong(message: string): Parsed {
    return this.#input.length - this.#at > lineBytesMax ? protocolError(message) : more;
  }
}

/** Avoids Node's Buffer pool, whose slabs would keep more memory alive than is counted. */
const joined = (first: Uint8Array, second: Uint8Array): Uint8Array => {
  const both = new Uint8Array(first.length + second.length);
  both.set(first);
  both.set(second, first.length);
  return both;
};

const protocolError = (message: string): Parsed => ({ tag: 'error', message: `ERR Protocol error: ${message}` });

/** An inline command; `undefined` for an empty line. */
const inlineIn = (line: Uint8Array): Parsed | undefined => {
  const inline = inlineCommand(Buffer.from(line.buffer, line.byteOffset, line.length));
  if (inline.tag === 'http') return inline;
  if (inline.tag === 'unbalanced quotes') return protocolError('unbalanced quotes in request');
  const { words } = inline;
  return words.length === 0 ? undefined : { tag: 'command', args: words, bytes: line.length, skipped: -1 };
};

const printable = (byte: number): string => (byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : '?');

/** Parses the decimal integer between `start` and `end`. */
const integerIn = (bytes: Uint8Array, start: number, end: number): number | undefined => {
  // The fast path for short, non-negative numbers.
  let value = end - start <= shortDigits && (bytes[start] !== zero || end - start === 1) ? 0 : Number.NaN;
  for (let i = start; i < end && value >= 0; i++) {
    const digit = (bytes[i] as number) - zero;
    value = digit >= 0 && digit <= 9 ? value * 10 + digit : Number.NaN;
  }
  if (end > start && value >= 0) return value;
  const text = Buffer.from(bytes.subarray(start, end)).toString('latin1');
  return /^(0|-?[1-9]\d{0,15})$/.test(text) ? Number(text) : undefined;
};
