/**
 * A protocol's state in a file: lines of JSON, the shape first, then each entry of its maps in a line of its own, so
 * that neither writing nor reading needs it as one text; the last line has the digest of all before it.
 */

import { createHash } from 'node:crypto';
import { type Disk, isSystemError, writeAll } from '../host/disk.js';
import { BytesMap } from '../protocol/maps/bytes-map.js';
import { MapValue } from '../protocol/maps/map-value.js';
import { OrderedMap } from '../protocol/maps/ordered-map.js';
import { type MapKey, PersistentMap } from '../protocol/maps/persistent-map.js';
import { isPlainObject } from '../protocol/values/kind.js';
import { toPlain } from '../protocol/values/plain.js';
import { E } from '../spec/prelude.js';
import { type Allocate, type Entry, LineBuffer, readEntry, readValue } from './entry-line.js';

/** The shape of a state: a map's entries stand in lines that name its number. */
type Shape =
  | { readonly fields: Readonly<Record<string, Shape>> }
  | { readonly map: number; readonly ordered: boolean }
  | { readonly plain: unknown };

type FirstLine = { readonly head: unknown; readonly shape: Shape };

type Entries = MapValue<string | number, unknown>;

const shapeOf = (value: unknown, maps: Entries[]): Shape => {
  if (value instanceof MapValue) return { map: maps.push(value) - 1, ordered: value instanceof OrderedMap };
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array || !isPlainObject(value))
    return { plain: toPlain(value) };
  return { fields: Object.fromEntries(Object.entries(value).map(([name, part]) => [name, shapeOf(part, maps)])) };
};

/** Small: a node that writes a snapshot between its steps is not to be held up by a piece. */
const pieceBytes = 1 << 16;

/** The lines of a state in pieces, each valid until the next. `head` is whatever else belongs to the state. */
function* piecesOf(head: unknown, state: unknown): Generator<Buffer, Buffer> {
  const maps: Entries[] = [];
  const lines = new LineBuffer();
  lines.addLine(JSON.stringify({ head, shape: shapeOf(state, maps) }));
  for (const [number, map] of maps.entries()) {
    const hasTexts = map instanceof BytesMap;
    for (const [key, value] of hasTexts ? map.asStored() : map) {
      if (lines.length > pieceBytes) yield lines.take();
      if (hasTexts && typeof value === 'string') lines.addTextEntry(number, key as string, value);
      else lines.addEntry(number, key, value);
    }
  }
  return lines.take();
}

/** Writes a state into a file, piece by piece. Every call may throw the system's error; `abandon` it then. */
export class SnapshotWriter {
  readonly #disk: Disk;
  readonly #path: string;
  /** Where it is written. */
  readonly #draft: string;
  readonly #pieces: Generator<Buffer, Buffer>;
  readonly #digest = createHash('sha256');
  readonly #file: number;
  /** Bytes written. */
  bytes = 0;

  /**
   * `head` is whatever else belongs to the state, which must not change any more. With `isNew` the place must be free,
   * and is taken at once: who reads it before the end finds a file that is cut off.
   */
  constructor(disk: Disk, path: string, head: unknown, state: unknown, isNew = false) {
    this.#disk = disk;
    this.#path = path;
    this.#draft = isNew ? path : `${path}.draft`;
    this.#pieces = piecesOf(head, state);
    this.#file = disk.open(this.#draft, isNew ? 'wx' : 'w');
  }

  /** Writes one more piece; whether there are further ones. */
  write(): boolean {
    const next = this.#pieces.next();
    this.#append(next.value);
    if (next.done === true) this.#append(Buffer.from(`${this.#digest.digest('hex')}\n`), false);
    return next.done !== true;
  }

  /**
   * Puts the whole file in its place, and calls back from another turn: with the system's error where that failed, and
   * the place holds what it held. Whoever needs its name to be on the disk syncs the folder.
   */
  finish(done: (error: unknown) => void): void {
    this.#disk.syncLater(this.#file, (error) => {
      if (error !== null) {
        this.abandon();
        done(error);
        return;
      }
      try {
        this.#place();
      } catch (thrown) {
        done(thrown);
        return;
      }
      done(undefined);
    });
  }

  /** As `finish`, before it returns. */
  finishNow(): void {
    try {
      this.#disk.sync(this.#file);
    } catch (error) {
      this.abandon();
      throw error;
    }
    this.#place();
  }

  /** Leaves nothing behind, where the disk still allows it; whoever calls knows already that something failed. */
  abandon(): void {
    try {
      this.#disk.close(this.#file);
      if (this.#disk.exists(this.#draft)) this.#disk.remove(this.#draft);
    } catch (error) {
      if (!isSystemError(error)) throw error;
    }
  }

  #place(): void {
    this.#disk.close(this.#file);
    if (this.#draft !== this.#path) this.#disk.rename(this.#draft, this.#path);
  }

  #append(bytes: Buffer, counts = true): void {
    if (counts) this.#digest.update(bytes);
    this.bytes += bytes.length;
    writeAll(this.#disk, this.#file, bytes, 0, bytes.length);
  }
}

/**
 * Writes a whole state at once; on the disk when this returns. The bytes written. `isNew`: as of `SnapshotWriter`.
 * Throws the system's error.
 */
export const writeSnapshot = (disk: Disk, path: string, head: unknown, state: unknown, isNew = false): number => {
  const writer = new SnapshotWriter(disk, path, head, state, isNew);
  try {
    while (writer.write());
  } catch (error) {
    writer.abandon();
    throw error;
  }
  writer.finishNow();
  return writer.bytes;
};

const newline = 0x0a;

/**
 * Passes all lines of a file but the last to `onLines`, many at a time, in a buffer that is valid during the call.
 * Returns the last line, which may lack its end.
 */
const readLines = (disk: Disk, path: string, onLines: (lines: Buffer) => void): string => {
  const file = disk.open(path, 'r');
  let bytes = Buffer.allocUnsafe(1 << 20);
  let filled = 0;
  try {
    for (let at = 0; ; ) {
      if (filled === bytes.length) bytes = Buffer.concat([bytes], 2 * filled);
      const read = disk.read(file, bytes, filled, bytes.length - filled, at);
      if (read === 0) return bytes.toString('utf8', 0, filled);
      at += read;
      filled += read;
      const lastLine = bytes.subarray(0, filled - 1).lastIndexOf(newline) + 1;
      onLines(bytes.subarray(0, lastLine));
      bytes.copyWithin(0, lastLine, filled);
      filled -= lastLine;
    }
  } finally {
    disk.close(file);
  }
};

/** What a file holds. */
export interface Snapshot {
  readonly head: unknown;
  readonly state: unknown;
  /** Of all that stands in it, in hexadecimal digits. */
  readonly digest: string;
}

type Pairs = (readonly [MapKey, unknown])[];

/** The entries that were read of each map, by its number. */
type Collected = (Pairs | BytesMap)[];

/** Starts a `BytesMap` wherever `model` has one. The file does not distinguish it from other maps. */
const startBytesMaps = (shape: Shape, model: unknown, maps: Collected): void => {
  if ('map' in shape && !shape.ordered && model instanceof BytesMap) maps[shape.map] = new BytesMap();
  if (!('fields' in shape) || typeof model !== 'object' || model === null || !isPlainObject(model)) return;
  for (const [name, part] of Object.entries(shape.fields)) startBytesMaps(part, model[name], maps);
};

const collect = (maps: Collected, [number, key, value, isText]: Entry): void => {
  maps[number] ??= [];
  const map = maps[number];
  if (Array.isArray(map)) map.push([key, value]);
  else if (isText) maps[number] = map.putText(key as string, value as string);
  else if (typeof key === 'string' && value instanceof Uint8Array) maps[number] = map.put(key, value);
  // An earlier version of the system kept something else in this field.
  else maps[number] = [...map, [key, value]];
};

const built = (shape: Shape, maps: Collected): unknown => {
  if ('fields' in shape)
    return Object.fromEntries(Object.entries(shape.fields).map(([name, part]) => [name, built(part, maps)]));
  if ('map' in shape) {
    const pairs = maps[shape.map] ?? [];
    if (pairs instanceof BytesMap) return pairs;
    return shape.ordered ? OrderedMap.of(pairs as [string, unknown][]) : PersistentMap.of(pairs);
  }
  return readValue(shape.plain);
};

/** What `readSnapshot` says of a file whose content is wrong. */
export const damagedSnapshot = 'it is damaged or truncated';

/**
 * Reads what `writeSnapshot` wrote. `allocate` provides the memory of short byte strings in maps. `model` is a state
 * of the same system, and shows which maps are `BytesMap`s. `Left`: why the file cannot be read, in one sentence
 * without its first words.
 */
export const readSnapshot = (
  disk: Disk,
  path: string,
  allocate: Allocate = (length) => new Uint8Array(length),
  model?: unknown,
): E.Either<string, Snapshot> => {
  const digest = createHash('sha256');
  const maps: Collected = [];
  const takesText = (map: number): boolean => maps[map] instanceof BytesMap;
  let first: FirstLine | undefined;
  try {
    const last = readLines(disk, path, (lines) => {
      digest.update(lines);
      for (let start = 0, end = 0; start < lines.length; start = end) {
        end = lines.indexOf(newline, start) + 1;
        if (first === undefined) {
          first = JSON.parse(lines.toString('utf8', start, end)) as FirstLine;
          startBytesMaps(first.shape, model, maps);
        } else collect(maps, readEntry(lines, start, end, allocate, takesText));
      }
    });
    const found = digest.digest('hex');
    if (first === undefined || last !== `${found}\n`) return E.left(damagedSnapshot);
    return E.right({ head: first.head, state: built(first.shape, maps), digest: found });
  } catch (error) {
    // Whatever else is thrown comes from what stands in the file.
    return E.left(isSystemError(error) ? `it cannot be read (${error.code})` : damagedSnapshot);
  }
};
