/**
 * Reads encoding 1 of a state file, which releases up to 0.8.0 wrote: JSON lines. The first line has the `Front`, and
 * each entry is the array of its map's number, its key and its value's plain form. A long line is read in parts.
 */
import type { Disk } from '../../host/disk.js';
import type { MapKey } from '../../protocol/maps/persistent-map.js';
import type { PlainObject } from '../../protocol/values/kind.js';
import { fromPlain } from '../../protocol/values/plain.js';
import type { Allocate } from '../../protocol/values/value-tokens.js';
import { E } from '../../spec/prelude.js';
import { LongLineParser } from './long-line.js';
import type { MapBuilder, StateBuilder } from './state-shape.js';

/** A line is parsed in parts only beyond this size. */
const longLineBytes = 1 << 20;

const newline = 0x0a;

/** Receives the lines of a file. */
interface LineHandlers {
  /** Gets all the bytes, in order. The buffer is valid during the call. */
  readonly onBytes: (bytes: Buffer) => void;
  readonly onLine: (parsed: unknown) => void;
  /** Ends the reading early. */
  readonly isDone?: () => boolean;
}

/** Parses the lines of `file` before the offset `end`. Throws if they are not JSON. */
export const readLines = (disk: Disk, file: number, end: number, { onBytes, onLine, isDone }: LineHandlers): void => {
  let bytes = Buffer.allocUnsafe(longLineBytes);
  let long: LongLineParser | undefined;
  let filled = 0;
  for (let at = 0; at < end;) {
    if (filled === bytes.length) {
      // A zeroed part of a file has no newline, so the buffer would otherwise grow to hold all of it.
      if (bytes.includes(0)) throw new SyntaxError('a line has a NUL byte');
      bytes = Buffer.concat([bytes], 2 * filled);
    }
    const read = disk.read(file, bytes, filled, Math.min(bytes.length - filled, end - at), at);
    if (read === 0) throw new SyntaxError('the file has become shorter');
    at += read;
    filled += read;
    const unread = bytes.subarray(0, filled);
    if (filled === bytes.length && !bytes.includes(newline)) long ??= new LongLineParser();
    let used = long?.read(unread) ?? 0;
    if (long?.isDone === true) {
      onLine(long.value);
      long = undefined;
    }
    for (let lineEnd = unread.indexOf(newline, used); long === undefined && lineEnd >= 0 && !isDone?.();) {
      onLine(JSON.parse(unread.toString('utf8', used, lineEnd)));
      used = lineEnd + 1;
      lineEnd = unread.indexOf(newline, used);
    }
    if (isDone?.() === true) return;
    onBytes(unread.subarray(0, used));
    bytes.copyWithin(0, used, filled);
    filled -= used;
  }
  if (filled > 0 || long !== undefined) throw new SyntaxError('the last line has no end');
};

/** Decodes a value from its plain form. Throws if the form is invalid. */
export const readValue = (plain: unknown): unknown => {
  const value = fromPlain(plain);
  if (E.isLeft(value)) throw new Error(value.left);
  return value.right;
};

/** As `readValue`, but a byte string gets its memory from `allocate`. */
const readField = (plain: unknown, allocate: Allocate): unknown => {
  if (typeof plain !== 'object' || plain === null) return plain;
  const text = (plain as PlainObject)['#bytes'];
  if (typeof text !== 'string') return readValue(plain);
  const decoded = Buffer.from(text, 'base64');
  const bytes = allocate(decoded.length);
  bytes.set(decoded);
  return bytes;
};

/** As `readField`, but also for the fields of a record, which it converts in place. */
const readEntryValue = (plain: unknown, allocate: Allocate): unknown => {
  if (typeof plain !== 'object' || plain === null || Array.isArray(plain)) return readField(plain, allocate);
  const record = plain as Record<string, unknown>;
  const names = Object.keys(record);
  if (names.some((name) => name.startsWith('#'))) return readField(plain, allocate);
  for (const name of names) record[name] = readField(record[name], allocate);
  return record;
};

/** Adds the entry of a parsed line to `state`. */
export const addLineEntry = (state: StateBuilder, line: unknown): void => {
  const [number, key, plain] = line as readonly [number, MapKey, unknown];
  if (state.skipped.has(number)) return;
  const map = state.maps[number] as MapBuilder;
  map.add(key, readEntryValue(plain, map.allocate));
};
