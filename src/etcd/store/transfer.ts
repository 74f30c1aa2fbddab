/** The state in pieces, for a replica that lags, and in samples, for the comparison between replicas. */
import type { OrderedMap } from '../../protocol/maps/ordered-map.js';
import type { Piece } from '../../replication/shared/application.js';
import { E } from '../../spec/prelude.js';
import { attempt, EtcdError, errors } from '../api/errors.js';
import { type KeyValue, keyValue } from '../api/messages.js';
import { bool, bytes, int, type Kind, key, list, message, nested, text } from '../api/protobuf.js';
import { stored } from './history.js';
import { type EtcdState, type Lease, storeVersion } from './state.js';

const deletion = message({ key: [1, key], rangeEnd: [2, key], lease: [3, text], revision: [4, int], index: [5, int] });

const scalars = message({
  sequence: [1, int],
  revision: [2, int],
  compacted: [3, int],
  purged: [4, int],
  purgeFrom: [5, key],
  purgeAtMs: [6, int],
  purgeNext: [7, int],
  usedBytes: [8, int],
  limitBytes: [9, int],
  alarm: [10, int],
  outages: [11, message({ tickMs: [1, int], pausedMs: [2, int], resumedMs: [3, int], graceEndsMs: [4, int] })],
  deletions: [12, message({ pending: [1, list(deletion)] })],
  hasPackedCharges: [13, bool],
  awaitsDate: [14, bool],
});

const leaseFields = message({ ttl: [1, int], endsAtMs: [2, int], extensions: [3, int] });

/** Replicas compare their leases, so a field that the sender lacks must not arrive as 0. */
const lease: Kind<unknown> = {
  shape: leaseFields.shape,
  size: leaseFields.size,
  wireType: leaseFields.wireType,
  absent: undefined,
  write: leaseFields.write,
  read: (input, wireType): Lease | undefined => {
    const read = leaseFields.read(input, wireType, undefined);
    return read?.extensions === 0 ? { ttl: read.ttl, endsAtMs: read.endsAtMs } : read;
  },
};

const ownVersion: Kind<KeyValue | undefined> = {
  ...keyValue,
  read: (input, wireType, before) => {
    const kv = keyValue.read(input, wireType, before);
    return kv && { ...kv, value: stored(kv.value) };
  },
};

type MapName = { [Name in keyof EtcdState]-?: EtcdState[Name] extends object ? Name : never }[keyof EtcdState];

const valueKinds: Readonly<Record<MapName, Kind<unknown>>> = {
  live: ownVersion,
  past: ownVersion,
  changes: message({ revision: [1, int], key: [2, key], isDelete: [3, bool] }),
  leases: lease,
  deadlines: text,
  attached: bool,
  gateways: text,
};

const [partsField, entriesField] = [3, 2];

/** The tag of an entry: its field, and the wire type of a message. */
const entryTag = (entriesField << 3) | 2;

const tables = Object.entries(valueKinds).map(([name, kind]) => {
  const entry = message({ key: [1, key], value: [2, kind] });
  return { name: name as MapName, entry, part: message({ entries: [entriesField, list(entry)] }) };
});

/** A part begins with its table, which decides the type of its entries. */
const partHead = message({ table: [1, int] });

const cursor = message({ table: [1, int], rank: [2, int] });

const pieceMessage = message({
  version: [1, int],
  scalars: [2, scalars],
  parts: [partsField, list(bytes)],
});

/** See `Application.piece`. */
export const piece = (state: EtcdState, after: Uint8Array | null, bytesMax: number): Piece | undefined => {
  const start = attempt(() => cursor.decode(after ?? bytes.absent));
  if (start instanceof EtcdError || tables[start.table] === undefined) return undefined;
  const chunks = [pieceMessage.encode({ version: storeVersion, scalars: state })];
  let entries = Buffer.allocUnsafe(1024);
  let next: Uint8Array | null = null;
  let [length, end] = [0, 0];
  for (const [table, { name, entry }] of tables.entries()) {
    if (table < start.table || next !== null) continue;
    const partStart = end;
    // The cursor is a rank, because a key can be longer than a cursor may be.
    let rank = table === start.table ? start.rank : 0;
    const first = state[name].keyAt(rank);
    for (const pair of first === undefined ? [] : state[name].entriesFrom(first)) {
      const one = { key: pair[0], value: pair[1] };
      const size = entry.encodedLength(one);
      if (length > 0 && length + size > bytesMax) {
        next = cursor.encode({ table, rank });
        break;
      }
      // The tag and the length take at most six bytes.
      if (end + size + 6 > entries.length) entries = Buffer.concat([entries], 2 * end + size + 6);
      end = entry.write(entries, end, entryTag, one);
      length += size + 4;
      rank++;
    }
    chunks.push(...nested(partsField, [partHead.encode({ table }), entries.subarray(partStart, end)]));
  }
  return { bytes: Buffer.concat(chunks), next };
};

const joined = (before: EtcdState, encoded: Uint8Array): E.Either<string, EtcdState> => {
  const { version, scalars: numbers, parts } = pieceMessage.decode(encoded);
  if (version !== storeVersion)
    return E.left(`the piece has format version ${version}, but this release reads ${storeVersion}`);
  const { outages, deletions, hasPackedCharges, awaitsDate, ...others } = { ...before, ...numbers };
  let state: EtcdState = {
    ...others,
    ...(hasPackedCharges && { hasPackedCharges }),
    ...(awaitsDate && { awaitsDate }),
    ...(outages && { outages }),
    ...(deletions && { deletions }),
  };
  for (const part of parts) {
    const table = tables[partHead.decode(part).table];
    if (table === undefined) throw errors.malformed;
    const map = (state[table.name] as OrderedMap<unknown>).withMutations((draft) => {
      for (const entry of table.part.decode(part).entries) {
        if (entry.value === undefined) throw errors.malformed;
        draft.set(entry.key, entry.value);
      }
    });
    state = { ...state, [table.name]: map };
  }
  return E.right(state);
};

/** See `Application.join`. */
export const join = (state: EtcdState, encoded: Uint8Array): E.Either<string, EtcdState> => {
  const result = attempt(() => joined(state, encoded));
  return result instanceof EtcdError ? E.left('the piece is malformed') : result;
};

const sampledEntries = 32;

/** A digest reads all of a key, but only a part of a value. */
const sampledKeyBytesMax = 64 * 1024;

/** The numbers of the state, and a window of each map that moves with `turn`. */
export const sample = (state: EtcdState, turn: number): unknown => [
  scalars.encode(state),
  ...tables.map(({ name }) => {
    const map = state[name];
    const first = map.keyAt((turn % Math.max(1, Math.ceil(map.size / sampledEntries))) * sampledEntries);
    const window: unknown[] = [map.size];
    let keyBytes = 0;
    for (const [at, value] of map.entriesFrom(first ?? '')) {
      keyBytes += typeof value === 'object' && 'key' in value ? value.key.length : at.length;
      if (keyBytes > sampledKeyBytesMax || window.push([at, value]) > sampledEntries) break;
    }
    return window;
  }),
];
