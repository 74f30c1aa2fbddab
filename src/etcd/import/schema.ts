/** The buckets in which etcd 3.4 to 3.7 store their data. Every function throws an `ImportRefusal`. */
import { attempt, EtcdError } from '../api/errors.js';
import { type KeyValue, keyValue } from '../api/messages.js';
import { type Decoded, id, int, type Message, message } from '../api/protobuf.js';
import type { BoltFile, Entry } from './bolt.js';
import { damaged, ImportRefusal } from './refusal.js';

/** A revision is stored as its number, `_`, and an index within it. A delete has `t` after that. */
const revisionBytes = 17;
const deleteMark = 0x74;

/** Leaves room for later writes and bumps below 2^53. */
const revisionMax = 2 ** 52;

const leaseRecord = message({ id: [1, id], ttl: [2, int], remainingTtl: [3, int] });
const alarmRecord = message({ type: [2, int] });
const corruptAlarm = 2;

const decoded = <A>(type: Message<A>, bytes: Buffer, what: string): A => {
  const value = attempt(() => type.decode(bytes));
  if (value instanceof EtcdError) throw damaged(`${what} cannot be decoded`);
  return value;
};

const numberAt = (bytes: Buffer, at: number): number => {
  if (bytes.length < revisionBytes) throw damaged('a revision is incomplete');
  const number = bytes.readUInt32BE(at) * 2 ** 32 + bytes.readUInt32BE(at + 4);
  if (number > revisionMax)
    throw new ImportRefusal('has a revision above the limit of 2^52. Copy its keys with `etcdctl make-mirror`');
  return number;
};

/** Refuses another program's database, and a schema that may have another meaning. */
export const checkSchema = (file: BoltFile): void => {
  if (!file.has('key') || !file.has('meta'))
    throw new ImportRefusal("is a bbolt database without etcd's buckets. Pass the file of `etcdctl snapshot save`");
  // Releases before 3.6 store no version.
  const version = file.get('meta', 'storageVersion')?.toString('latin1', 0, 32) ?? '';
  if (version !== '' && !/^3\.[4-7]\./.test(version))
    throw new ImportRefusal(
      `has etcd's storage version ${JSON.stringify(version)}, but this build reads 3.4 to 3.7. Downgrade etcd, or copy its keys with \`etcdctl make-mirror\``,
    );
};

/** The current revision, and that of the last compaction or -1. A compaction counts from when it was scheduled. */
export const revisionsOf = (file: BoltFile): { readonly revision: number; readonly compacted: number } => {
  const marks = ['scheduledCompactRev', 'finishedCompactRev'].map((name) => file.get('meta', name));
  const compacted = Math.max(...marks.map((mark) => (mark === undefined ? -1 : numberAt(mark, 0))));
  const [last] = file.entries('key', 'descending');
  // A compaction may have removed the last revision, if that was a delete.
  return { revision: Math.max(1, compacted, last === undefined ? 0 : numberAt(last.key, 0)), compacted };
};

/** A put, or a delete, of whose `kv` only the key is set. The value is a view of its page. */
export interface StoredChange {
  readonly revision: number;
  readonly index: number;
  readonly isDelete: boolean;
  readonly kv: KeyValue;
}

const changeOf = ({ key, value }: Entry, revision: number): StoredChange => {
  const isDelete = key[revisionBytes] === deleteMark;
  const kv = decoded(keyValue, value, 'a key');
  const isPut = kv.modRevision === revision && kv.createRevision > 0 && kv.createRevision <= revision;
  const hasVersion = kv.version > 0 && kv.version <= revisionMax;
  if (key.length !== revisionBytes + Number(isDelete) || kv.key === '' || !(isDelete || (isPut && hasVersion)))
    throw damaged(`a record of revision ${revision} is invalid`);
  return { revision, index: numberAt(key, 9), isDelete, kv };
};

/** The changes after a revision, oldest first, or those up to it, newest first. */
export function* changesOf(file: BoltFile, side: 'after' | 'up to', bound: number): Generator<StoredChange, void> {
  for (const entry of file.entries('key', side === 'after' ? 'ascending' : 'descending')) {
    const revision = numberAt(entry.key, 0);
    // etcd's own `--bump-revision` leaves an empty record, which only raises the revision.
    if (entry.value.length === 0 && entry.key.length === revisionBytes && numberAt(entry.key, 9) === 0) continue;
    if (side === 'after' ? revision > bound : revision <= bound) yield changeOf(entry, revision);
  }
}

/** The leases, with TTLs in seconds. `remainingTtl` is 0 unless etcd ran with lease checkpoints. */
export function* leasesOf(file: BoltFile): Generator<Decoded<typeof leaseRecord>, void> {
  for (const { value } of file.entries('lease')) yield decoded(leaseRecord, value, 'a lease');
}

/** The number of entries in a bucket. */
export const countOf = (file: BoltFile, bucket: 'members' | 'authUsers' | 'authRoles' | 'alarm'): number => {
  let count = 0;
  for (const _entry of file.entries(bucket)) count++;
  return count;
};

/** Whether etcd required its clients to authenticate. */
export const hasAuthentication = (file: BoltFile): boolean => file.get('auth', 'authEnabled')?.[0] === 1;

/** Whether etcd had found that its members hold different data. */
export const hasCorruptAlarm = (file: BoltFile): boolean => {
  for (const { key } of file.entries('alarm'))
    if (decoded(alarmRecord, key, 'an alarm').type === corruptAlarm) return true;
  return false;
};
