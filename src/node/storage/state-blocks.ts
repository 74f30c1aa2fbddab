/**
 * Encoding 2 of a state file: a line that names the encoding, and then blocks of MessagePack (src/FORMATS.md). The
 * blocks hold the tokens of the `Front`, and then those of each map.
 */
import { Packr, RESET_BUFFER_MODE, REUSE_BUFFER_MODE } from 'msgpackr';
// The native decoder returns slices of larger strings, so one key would keep the memory of many deleted ones.
import { Unpackr } from 'msgpackr/unpack-no-eval';
import { type Disk, readInto } from '../../host/disk.js';
import { checksumOf } from '../../network/checksum.js';
import { Bin } from '../../network/codec/bin.js';
import { latin1Of } from '../../platform/byte-text.js';
import { BytesMap, stringBytesMax } from '../../protocol/maps/bytes-map.js';
import type { MapKey } from '../../protocol/maps/persistent-map.js';
import { SharedOrderedMap } from '../../protocol/maps/shared-ordered-map.js';
import { TokenReader, TokenWriter } from '../../protocol/values/value-tokens.js';
import { jsonParts } from './long-line.js';
import type { AnyMap, Front, MapBuilder, StateBuilder } from './state-shape.js';

export const blockEncoding = 2;

/** A block ends once its tokens exceed this size, so that the node can take steps during a large checkpoint. */
const blockBytes = 1 << 16;

/** No block that was written is this large, so a larger length is damage. */
const blockBytesMax = 1 << 20;

/** The length of the body (u32), and its CRC-32 (u32), which is seeded with the block's number. */
const blockHeaderBytes = 8;

const firstLineBytesMax = 256;

const packr = new Packr({ useRecords: false });
const unpackr = new Unpackr({ useRecords: false });

/** Readers use only `encoding`. The other fields are part of the released format of encoding 2. */
const firstLine = (head: unknown): string => {
  const { format, version } = { ...(head as { readonly format?: unknown; readonly version?: unknown }) };
  return `${JSON.stringify({ encoding: blockEncoding, head: { format, version }, shape: { plain: null } })}\n`;
};

/** The longest key in a run, and the size at which a run ends. */
const runKeyLengthMax = 1024;
const runBytes = 1 << 14;

const beyondLatin1 = /[^\0-\xff]/;

/** An entry's value as latin1 text, if the entry belongs in a run. */
const runText = (key: MapKey, value: unknown, isStored: boolean): string | undefined => {
  if (typeof key !== 'string' || key.length > runKeyLengthMax) return undefined;
  const isShort = value instanceof Uint8Array && value.length <= stringBytesMax;
  if (!(isShort || (isStored && typeof value === 'string')) || beyondLatin1.test(key)) return undefined;
  return isShort ? latin1Of(value) : (value as string);
};

/** A pass through the generators for each entry would take a quarter of the time. */
const batchLength = 128;

/** The values of an ordered map that packs its records: its size, and then each key and record. */
function* recordsOf(map: SharedOrderedMap<unknown>): Generator<readonly unknown[]> {
  let batch: unknown[] = [map.size];
  for (const entry of map.asStored()) {
    if (batch.push(entry[0], map.fromStored(entry[0], entry[1])) < batchLength) continue;
    yield batch;
    batch = [];
  }
  yield batch;
}

/**
 * The values of a map: its size, and then each key and value. Most entries of a large store are short byte strings
 * under latin1 keys, and a token for each would slow a restart. Consecutive ones therefore form a run: one
 * byte string with all keys and values in turn, and the list of their lengths.
 */
function* valuesOf(map: AnyMap): Generator<readonly unknown[]> {
  yield [map.size];
  const isStored = map instanceof BytesMap;
  let run = '';
  let lengths: number[] = [];
  const takeRun = (): readonly unknown[] => {
    const values = [Buffer.from(run, 'latin1'), lengths];
    run = '';
    lengths = [];
    return values;
  };
  for (const entry of isStored ? map.asStored() : map) {
    const key = entry[0];
    const text = runText(key, entry[1], isStored);
    if (lengths.length > 0 && (text === undefined || run.length > runBytes)) yield takeRun();
    if (text !== undefined) {
      run += key + text;
      lengths.push((key as string).length, text.length);
    } else yield isStored && typeof entry[1] === 'string' ? [key, map.get(key as string)] : entry;
  }
  if (lengths.length > 0) yield takeRun();
}

function* fileValues({ head, content, shape }: Front, maps: readonly AnyMap[]): Generator<readonly unknown[]> {
  // The head is no protocol value: a monitor's tables convert themselves with `toJSON`.
  for (const part of jsonParts(head ?? null)) yield [part];
  yield [{ content, shape }];
  for (const map of maps) yield* map instanceof SharedOrderedMap && map.packing ? recordsOf(map) : valuesOf(map);
}

const addRun = (map: MapBuilder, run: Uint8Array, lengths: readonly number[]): void => {
  let at = 0;
  for (let i = 0; i < lengths.length; i += 2) {
    const keyEnd = at + (lengths[i] as number);
    const end = keyEnd + (lengths[i + 1] as number);
    map.addBytes(latin1Of(run, at, keyEnd), run, keyEnd, end);
    at = end;
  }
  if (at !== run.length) throw new SyntaxError('a run has other lengths than its list');
};

/** The bytes of a file before its digest, in pieces. */
export function* blockPieces(front: Front, maps: readonly AnyMap[]): Generator<Buffer, Buffer> {
  const writer = new TokenWriter(fileValues(front, maps), { bytesToken: (bytes) => new Bin(bytes) });
  for (let number = 0; ; number++) {
    const packed = packr.pack(writer.take(blockBytes), REUSE_BUFFER_MODE | RESET_BUFFER_MODE);
    const { start, end } = packed as Buffer & { readonly start: number; readonly end: number };
    const header = Buffer.allocUnsafe(blockHeaderBytes);
    header.writeUInt32BE(end - start);
    header.writeUInt32BE(checksumOf(packed, start, end, number), 4);
    const before = Buffer.from(number === 0 ? firstLine(front.head) : '');
    const piece = Buffer.concat([before, header, packed.subarray(start, end)]);
    if (writer.isDone) return piece;
    yield piece;
  }
}

/** The encoding that the first line of `file` names, and the length of that line. `undefined` for JSON lines. */
export const namedEncoding = (
  disk: Disk,
  file: number,
): { readonly encoding: number; readonly bytes: number } | undefined => {
  const start = readInto(disk, file, Buffer.alloc(firstLineBytesMax), 0);
  const line = /^\{"encoding":(\d+)[^\n]*\n/.exec(start.toString('latin1'));
  return line === null ? undefined : { encoding: Number(line[1]), bytes: line[0].length };
};

/** Reads the blocks of a file in order. Its methods throw if they are damaged. */
export class BlockReader {
  /** Whether `readMaps` has met a key that made release 0.8.0 take the file for damaged. */
  hasLongUtf16Key = false;
  readonly #disk: Disk;
  readonly #file: number;
  readonly #end: number;
  readonly #onBytes: (bytes: Uint8Array) => void;
  readonly #buffer = Buffer.allocUnsafeSlow(blockBytesMax);
  readonly #tokens: TokenReader;
  #at = 0;
  #number = 0;

  /** The blocks lie between the offsets `start` and `end`. `onBytes` gets the bytes of the file as they are read. */
  constructor(disk: Disk, file: number, start: number, end: number, onBytes: (bytes: Uint8Array) => void) {
    this.#disk = disk;
    this.#file = file;
    this.#end = end;
    this.#onBytes = onBytes;
    this.#tokens = new TokenReader(() => this.#nextBlock(), end);
    this.#read(start);
  }

  front(): Front {
    const parts: string[] = [];
    for (;;) {
      const value = this.#tokens.value((length) => new Uint8Array(length));
      if (typeof value !== 'string') return { ...(value as Front), head: JSON.parse(parts.join('')) };
      parts.push(value);
    }
  }

  /** Reads the rest of the file into `state`. */
  readMaps(state: StateBuilder): void {
    const tokens = this.#tokens;
    const runs = new Uint8Array(2 * runBytes);
    // A key that is stored as UTF-16 arrives here too, and can be longer than any run.
    const allocateRun = (length: number): Uint8Array => {
      if (length <= runs.length) return runs.subarray(0, length);
      this.hasLongUtf16Key = true;
      return new Uint8Array(length);
    };
    for (const [number, map] of state.maps.entries()) {
      const isKept = !state.skipped.has(number);
      let left = tokens.value(map.allocate) as number;
      while (left > 0) {
        const key = tokens.value(allocateRun);
        const value = tokens.value(map.allocate);
        left -= key instanceof Uint8Array ? (value as readonly number[]).length / 2 : 1;
        if (!isKept) continue;
        if (key instanceof Uint8Array) addRun(map, key, value as readonly number[]);
        else map.add(key as MapKey, value);
      }
      if (left !== 0) throw new SyntaxError('a map has another size than it declares');
    }
    // The writer ends with an empty block if its last token has filled a block.
    const isOver = tokens.isAtBlockEnd && (this.#at === this.#end || this.#nextBlock().length === 0);
    if (!isOver || this.#at < this.#end) throw new SyntaxError('data follows the last map');
  }

  /** The checksum comes first, because a damaged length inside the block could make the decoder allocate gigabytes. */
  #nextBlock(): readonly unknown[] {
    this.#read(blockHeaderBytes);
    const checksum = this.#buffer.readUInt32BE(4);
    const body = this.#read(this.#buffer.readUInt32BE(0));
    if (checksumOf(body, 0, body.length, this.#number++) !== checksum) throw new SyntaxError('a block is damaged');
    const tokens: unknown = unpackr.unpack(body);
    if (!Array.isArray(tokens)) throw new SyntaxError('a block is no list');
    return tokens;
  }

  /** The result is valid until the next call. */
  #read(length: number): Uint8Array {
    if (length > blockBytesMax || length > this.#end - this.#at) throw new SyntaxError('a block is too long');
    const read = readInto(this.#disk, this.#file, this.#buffer.subarray(0, length), this.#at);
    if (read.length < length) throw new SyntaxError('the file has become shorter');
    this.#at += length;
    // Views of a `Buffer` cost more.
    const bytes = new Uint8Array(this.#buffer.buffer, 0, length);
    this.#onBytes(bytes);
    return bytes;
  }
}
