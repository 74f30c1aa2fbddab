/**
 * Splits any storable value into pieces of a bounded size, and joins them again. A piece has the shape of the value,
 * with a run of its entries. An entry that is too large is split in the same way, so a cursor is a path of positions.
 */

import { E } from '../../spec/prelude.js';
import { MapValue } from '../maps/map-value.js';
import { OrderedMap } from '../maps/ordered-map.js';
import { type MapKey, PersistentMap } from '../maps/persistent-map.js';
import { hole, isStoredBare, isStoredSparse, keepingForm, madeBare, withHoles } from './exact-forms.js';
import { bytesOfValue } from './footprint.js';
import { kindOf, type PlainObject } from './kind.js';
import { isLoaded, noteLoaded } from './loaded.js';
import { fromPlain, plainText } from './plain.js';

type Cursor = readonly number[];
type Entry = readonly [MapKey, unknown];

/** Starts each piece. No JSON text starts with it, so a piece differs from a whole value in its plain form. */
const pieceMark = '+';

/** Caps the data in a piece, so that it fits in a 64 MiB message even if JSON needs six bytes for each character. */
const roomMax = 8 * 2 ** 20;

/** A hash map and an object cannot seek to a position, so their keys are listed once, as pieces reach them. */
const listedKeys = new WeakMap<object, { readonly keys: MapKey[]; readonly rest: Iterator<MapKey> }>();

function* entriesFrom(container: object, position: number): Generator<Entry> {
  if (Array.isArray(container)) for (let i = position; i < container.length; i++) yield [i, container[i]];
  else if (container instanceof OrderedMap) {
    const first = container.keyAt(position);
    if (first !== undefined) yield* container.entriesFrom(first);
  } else {
    const isMap = container instanceof MapValue;
    const listed = listedKeys.get(container) ?? {
      keys: [] as MapKey[],
      rest: isMap ? container.keys() : Object.keys(container).values(),
    };
    listedKeys.set(container, listed);
    const { keys, rest } = listed;
    for (let i = position; ; i++) {
      while (keys.length <= i) {
        const next = rest.next();
        if (next.done === true) return;
        keys.push(next.value);
      }
      const key = keys[i] as MapKey;
      yield [key, isMap ? container.get(key) : (container as PlainObject)[key]];
    }
  }
}

const fieldsLike = (model: object, fields: object): object => (isStoredBare(model) ? madeBare(fields) : fields);

const containerLike = (model: object, entries: readonly Entry[]): unknown => {
  if (Array.isArray(model)) {
    const isSparse = isStoredSparse(model);
    return withHoles(entries.map(([i, item]) => (isSparse && !(i in model) ? hole : item)));
  }
  if (model instanceof OrderedMap) return OrderedMap.of(entries as readonly [string, unknown][]);
  return model instanceof MapValue ? PersistentMap.of(entries) : fieldsLike(model, Object.fromEntries(entries));
};

/** The part of `value` that starts at the cursor, and the next cursor. It always makes progress. */
const slice = (value: unknown, [start = 0, ...inner]: Cursor, room: number): readonly [unknown, Cursor | null] => {
  if (typeof value === 'string' || value instanceof Uint8Array)
    return [value.slice(start, start + room), start + room < value.length ? [start + room] : null];
  if (typeof value !== 'object' || value === null) return [value, null];
  const entries: Entry[] = [];
  let left = room;
  for (const [key, item] of entriesFrom(value, start)) {
    const position = start + entries.length;
    const isFirst = entries.length === 0;
    const bytes = isFirst && inner.length > 0 ? Infinity : bytesOfValue(item, left) + bytesOfValue(key);
    if (bytes <= left) entries.push([key, item]);
    else if (!isFirst) return [containerLike(value, entries), [position]];
    else {
      const [part, next] = slice(item, inner, room);
      entries.push([key, part]);
      if (next !== null) return [containerLike(value, entries), [position, ...next]];
    }
    left -= bytes;
  }
  return [containerLike(value, entries), null];
};

/** Appends `part` to `into`. A `depth` above 1 means that its first entry continues the last one of `into`. */
const merge = (into: unknown, part: unknown, depth: number): unknown => {
  if (depth <= 0) return part;
  if (typeof into === 'string' && typeof part === 'string') return into + part;
  if (into instanceof Uint8Array && part instanceof Uint8Array) return new Uint8Array(Buffer.concat([into, part]));
  if (Array.isArray(into) && Array.isArray(part)) {
    const items = depth === 1 ? into.concat(part) : into.slice(0, -1).concat([merge(into.at(-1), part[0], depth - 1)]);
    return isStoredSparse(into) || isStoredSparse(part) ? keepingForm(items) : items;
  }
  if ((into instanceof OrderedMap || into instanceof PersistentMap) && part instanceof MapValue)
    return (into as OrderedMap<unknown>).withMutations((draft) => {
      for (const [key, item] of part) draft.set(key, depth === 1 ? item : merge(into.get(key), item, depth - 1));
    });
  if (kindOf(into).kind !== 'object' || kindOf(part).kind !== 'object')
    throw new TypeError('the piece does not continue the state');
  const fields = Object.entries(part as PlainObject);
  const merged = fields.map(([key, item]) => [key, merge((into as PlainObject)[key], item, depth - 1)]);
  return fieldsLike(part as object, { ...(into as PlainObject), ...Object.fromEntries(merged) });
};

const [encoder, decoder] = [new TextEncoder(), new TextDecoder()];

/** The piece of `value` at the cursor `after`, which is null for the first. `undefined` for an invalid cursor. */
export const pieceOf = (
  value: unknown,
  after: Uint8Array | null,
  bytesMax: number,
): { readonly bytes: Uint8Array; readonly next: Uint8Array | null } | undefined => {
  const positions = after === null ? [] : decoder.decode(after).split(',');
  if (!positions.every((position) => /^\d{1,10}$/.test(position))) return undefined;
  const [part, next] = slice(value, positions.map(Number), Math.max(1, Math.min(bytesMax, roomMax)));
  return {
    bytes: encoder.encode(pieceMark + plainText([positions.length, part])),
    next: next && encoder.encode(next.join()),
  };
};

/**
 * Merges the next piece into `state`, the value received so far. A first piece replaces `state`, and so does a whole
 * value in the form of `plainText`.
 */
export const joinPiece = (state: unknown, bytes: Uint8Array): E.Either<string, unknown> => {
  const text = decoder.decode(bytes);
  const isPiece = text.startsWith(pieceMark);
  const decoded = E.chain(fromPlain)(E.tryCatch(() => JSON.parse(isPiece ? text.slice(1) : text), String));
  if (!isPiece || E.isLeft(decoded)) return decoded;
  const [depth, part] = Array.isArray(decoded.right) ? decoded.right : [];
  if (!Number.isInteger(depth)) return E.left('not a piece');
  const merged = E.tryCatch(() => merge(state, part, depth), String);
  // A service's own state is a field of the value.
  if (E.isRight(merged) && (depth <= 0 || isLoaded(state))) noteLoaded(merged.right, 1);
  return merged;
};

/**
 * Like `pieceOf`, for the first protocol versions, whose WALs hold the pieces that were sent and must still replay. The
 * value is sent whole, as `plainText`, if that text has at most `wholeBytesMax` bytes.
 */
export const wholeOrPieceOf =
  (wholeBytesMax: number): typeof pieceOf =>
  (value, after, bytesMax) => {
    if (after !== null) return pieceOf(value, after, bytesMax);
    // A text beyond V8's limit for strings throws.
    const text = E.tryCatch(() => plainText(value), String);
    const fits = E.isRight(text) && Buffer.byteLength(text.right) <= wholeBytesMax;
    return fits ? { bytes: encoder.encode(text.right), next: null } : pieceOf(value, null, bytesMax);
  };

/** Measures, splits and joins any storable value, for an engine that sends states without a format of their own. */
export const valuePieces = { bytesOf: bytesOfValue, piece: pieceOf, join: joinPiece } as const;
