/** Builds the store from an etcd snapshot. The result depends only on the file, so every node gets the same one. */
import { attempt, EtcdError } from '../api/errors.js';
import { type KeyValue, noLease } from '../api/messages.js';
import { requestBytesMax } from '../api/validate.js';
import { changeBytes, versionBytes, withPackedCharges } from '../store/charges.js';
import { Revision, stored } from '../store/history.js';
import { grant } from '../store/leases.js';
import { attachment, type Draft, draftOf, type EtcdState, initialState, position } from '../store/state.js';
import type { BoltFile } from './bolt.js';
import { damaged, ImportRefusal } from './refusal.js';
import { changesOf, leasesOf, revisionsOf } from './schema.js';

/** How much of a snapshot to import. */
export interface ImportOptions {
  /** The memory quota. The import stops as soon as the store exceeds it. */
  readonly limitBytes: number;
  /** Otherwise the store is compacted at its current revision. */
  readonly keepsHistory: boolean;
}

const checkQuota = (bytes: number, limitBytes: number): void => {
  if (bytes > limitBytes)
    throw new ImportRefusal(
      `does not fit the memory quota of ${limitBytes} bytes. Run \`etcdctl compaction --physical REVISION\` and save it again, or use nodes with more memory and pass a higher --max-memory to both restore and serve`,
    );
};

const shown = (key: string): string => JSON.stringify(key.slice(0, 100));

/** etcd's own limit can be raised, but no client could write such a key again here. */
const checkSize = ({ key, value }: KeyValue): void => {
  const bytes = key.length + value.length;
  if (bytes > requestBytesMax)
    throw new ImportRefusal(
      `has ${bytes} bytes at the key ${shown(key)}, but the limit is ${requestBytesMax}. Delete or shorten that key, compact etcd, and save it again`,
    );
};

/** The application's clock starts at 0, so a lease with less than its TTL left was granted before that. */
const addLeases = (draft: Draft, file: BoltFile, limitBytes: number): void => {
  for (const { id, ttl, remainingTtl } of leasesOf(file)) {
    const grantedAtMs = remainingTtl > 0 ? Math.min(0, remainingTtl - ttl) * 1000 : 0;
    if (attempt(() => grant(draft, id, ttl, grantedAtMs)) instanceof EtcdError)
      throw damaged(`the lease ${id} is invalid`);
    checkQuota(draft.usedBytes, limitBytes);
  }
};

/** Adds the keys as they were at the compacted revision. It reads backward, so it never holds a replaced value. */
const addCompacted = (draft: Draft, file: BoltFile, limitBytes: number): void => {
  const deleted = new Set<string>();
  let deletedBytes = 0;
  for (const { revision, index, isDelete, kv } of changesOf(file, 'up to', draft.compacted)) {
    const { key } = kv;
    if (deleted.has(key) || draft.live.has(key)) continue;
    if (isDelete) {
      deleted.add(key);
      deletedBytes += changeBytes(draft, key, isDelete);
    } else {
      checkSize(kv);
      draft.live = draft.live.set(key, { ...kv, value: stored(kv.value) });
      draft.usedBytes += versionBytes(draft, kv);
      if (kv.lease !== noLease) draft.attached = draft.attached.set(attachment(kv.lease, key), true);
    }
    // A watch may still start at the compacted revision itself.
    if (revision === draft.compacted) {
      draft.changes = draft.changes.set(position(revision, index), { revision, key, isDelete });
      draft.usedBytes += changeBytes(draft, key, isDelete);
    }
    checkQuota(Math.max(draft.usedBytes, deletedBytes), limitBytes);
  }
};

const brokenHistory = (key: string, revision: number): ImportRefusal =>
  new ImportRefusal(
    `lacks the change of the key ${shown(key)} before revision ${revision}. Save another member, or pass --bump-revision to import only the current keys`,
  );

/** Executes the later changes as the store would have, and requires the versions that etcd recorded. */
const addHistory = (draft: Draft, file: BoltFile, limitBytes: number): void => {
  for (const { revision, index, isDelete, kv } of changesOf(file, 'after', draft.compacted)) {
    const previous = draft.live.get(kv.key);
    const writer = new Revision(draft, revision, index);
    if (isDelete) {
      if (previous === undefined) throw brokenHistory(kv.key, revision);
      writer.delete(previous);
    } else {
      if (kv.version !== (previous?.version ?? 0) + 1 || kv.createRevision !== (previous?.createRevision ?? revision))
        throw brokenHistory(kv.key, revision);
      checkSize(kv);
      writer.put(previous?.key ?? kv.key, stored(kv.value), kv.lease, previous);
    }
    checkQuota(draft.usedBytes, limitBytes);
  }
};

/** The store at time 0. Throws an `ImportRefusal`. */
export const importStore = (file: BoltFile, { limitBytes, keepsHistory }: ImportOptions): EtcdState => {
  const { revision, compacted } = revisionsOf(file);
  const draft = draftOf(withPackedCharges(initialState));
  draft.revision = revision;
  draft.compacted = keepsHistory ? compacted : revision;
  draft.purged = Math.max(0, draft.compacted);
  draft.purgeNext = draft.purged;
  addLeases(draft, file, limitBytes);
  addCompacted(draft, file, limitBytes);
  addHistory(draft, file, limitBytes);
  return draft;
};
