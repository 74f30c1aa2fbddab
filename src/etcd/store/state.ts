/** The replicated state of the etcd application. Checkpoints and snapshots hold it as it is defined here. */
import { OrderedMap } from '../../protocol/maps/ordered-map.js';
import { SharedOrderedMap } from '../../protocol/maps/shared-ordered-map.js';
import type { KeyRange, KeyValue } from '../api/messages.js';
import { type Change, changePacking, livePacking, pastPacking } from './packing.js';

/** A node refuses data and peers of another version, so gate changes on the protocol version, as `outages` is. */
export const storeVersion = 1;

/** A lease. `ttl` is in seconds, and `endsAtMs` is on the application's clock. */
export interface Lease {
  readonly ttl: number;
  readonly endsAtMs: number;
  /** How often outages have moved `endsAtMs` since the last renewal. Absent if they have not. */
  readonly extensions?: number;
}

/** What the log's ticks show of outages. The times are on the application's clock. */
export interface Outages {
  /** The last tick, and how long that clock had paused by then; -1 if that is unknown. */
  readonly tickMs: number;
  readonly pausedMs: number;
  /** The first tick after the last outage. */
  readonly resumedMs: number;
  readonly graceEndsMs: number;
}

export type { Change };

/** The keys that a large delete or revocation has yet to remove (deletions.ts). */
export interface Deletion extends KeyRange {
  /** Unless it is `noLease`, the keys are those of this lease, and the range is unused. */
  readonly lease: string;
  /** The position of its next change in the history. */
  readonly revision: number;
  readonly index: number;
}

/** The NOSPACE alarm. A refused write raises it until memory is freed. An operator's alarm also blocks writes. */
export const alarms = { none: 0, refusedWrite: 1, operator: 2 } as const;

/** A state that is being changed. Its maps are persistent, so a shallow copy is a draft. */
export interface Draft {
  /** Counts the changes of the state, including those that make no revision. */
  sequence: number;
  revision: number;
  /** Requests for earlier revisions fail. It is -1 before the first compaction. */
  compacted: number;
  /** The compaction that is being freed, or was freed last. The history after it is complete. */
  purged: number;
  /** The position at which freeing continues; empty if it is done. */
  purgeFrom: string;
  /** While `purged` is below `purgeNext`: when that compaction starts to be freed. */
  purgeAtMs: number;
  purgeNext: number;
  usedBytes: number;
  /** -1 until the log sets a quota. */
  limitBytes: number;
  alarm: number;
  /** The current version of each key. */
  live: OrderedMap<KeyValue>;
  /** Earlier versions, by `pastPrefix` of their key and the position of the change that replaced them. */
  past: OrderedMap<KeyValue>;
  /** By position. */
  changes: OrderedMap<Change>;
  /** By ID. */
  leases: OrderedMap<Lease>;
  /** The IDs of the leases, in the order in which they end. */
  deadlines: OrderedMap<string>;
  /** A set of `attachment` entries. */
  attached: OrderedMap<boolean>;
  /** The URL of each node's gateway, by the node's address. */
  gateways: OrderedMap<string>;
  /** Whether `usedBytes` counts packed sizes (charges.ts). Absent before protocol version 6. */
  hasPackedCharges?: true;
  /** Set from a restore until the log has raised the revision to the date (restore.ts). */
  awaitsDate?: true;
  /** Absent before protocol version 4. */
  outages?: Outages;
  /** Oldest first. Absent before protocol version 5. */
  deletions?: { readonly pending: readonly Deletion[] };
}

/** The state. Each value is in exactly one map, because a checkpoint does not preserve sharing. */
export type EtcdState = Readonly<Draft>;

/** An empty store. */
export const initialState: EtcdState = {
  sequence: 0,
  revision: 1,
  compacted: -1,
  purged: 0,
  purgeFrom: '',
  purgeAtMs: 0,
  purgeNext: 0,
  usedBytes: 0,
  limitBytes: -1,
  alarm: alarms.none,
  live: SharedOrderedMap.packed(livePacking),
  past: SharedOrderedMap.packed(pastPacking),
  changes: SharedOrderedMap.packed(changePacking),
  leases: new SharedOrderedMap(),
  deadlines: new SharedOrderedMap(),
  attached: new SharedOrderedMap(),
  gateways: OrderedMap.empty(),
};

/** The draft of the state that follows `state`. */
export const draftOf = (state: EtcdState): Draft => ({ ...state, sequence: state.sequence + 1 });

/** The last revision up to which all changes are in the history. */
export const completeRevision = ({ deletions, revision }: EtcdState): number =>
  (deletions?.pending[0]?.revision ?? revision + 1) - 1;

/** A natural number as text that sorts numerically: its length, then its digits. */
export const sortable = (n: number): string => {
  const digits = String(n);
  return String.fromCharCode(0x60 + digits.length) + digits;
};

/** The place in the history of a revision's change number `index`. */
export const position = (revision: number, index = 0): string => sortable(revision) + sortable(index);

/** `replaceAll` would take a tenth of a second for a megabyte of zeros. */
const escaped = (key: string): string => {
  const bytes = Buffer.allocUnsafe(2 * key.length);
  let length = 0;
  for (let i = 0; i < key.length; i++) {
    const byte = key.charCodeAt(i);
    bytes[length++] = byte;
    if (byte === 0) bytes[length++] = 1;
  }
  return bytes.toString('latin1', 0, length);
};

/** Escapes and terminates a key, so that `past` sorts by key first, even if one key is a prefix of another. */
export const pastPrefix = (key: string): string => `${key.includes('\0') ? escaped(key) : key}\0\0`;

/** The entry of `attached` for a key with a lease. */
export const attachment = (lease: string, key: string): string => `${lease} ${key}`;

/** What a lease counts toward the quota. */
export const leaseBytes = 256;
