/** Bugs from other projects' public reports, in storage, clients and gateways (src/checks/plants/README.md). */
import { defaults, library, type RsmHunt, type RsmPlant } from './places.js';

const etcdDefaults: RsmHunt = { ...defaults, application: 'etcd' };

const stateFile = 'src/node/storage/state-file.js';
const history = 'src/etcd/store/history.js';

/** These plants measure what the default settings find, so none has its own. PB1 and PB2 are among Raft's plants. */
export const reportedPlants: readonly RsmPlant[] = [
  {
    id: 'PB3',
    title: 'the name of a new WAL segment is not synced, so a power failure loses its acknowledged writes',
    seenIn: 'https://github.com/ClickHouse/ClickHouse/issues/116316',
    planted: 'the WAL',
    checks: ['DUR'],
    patches: [{ file: 'src/host/journal/writer.js', find: 'yield this.#directory;', replace: '' }],
    hunt: defaults,
  },
  {
    id: 'PB4',
    title: 'a checkpoint is renamed into place before its contents are synced',
    seenIn: 'https://github.com/stackshy/cloudemu/pull/869',
    planted: 'the checkpoint writer',
    checks: ['DUR'],
    patches: [
      { file: stateFile, find: 'this.#disk.sync(this.#file);', replace: '' },
      { file: stateFile, find: 'this.#disk.syncLater(this.#file,', replace: '((synced) => synced(null))(' },
    ],
    hunt: defaults,
  },
  {
    id: 'PB5',
    title: 'a request that timed out keeps its in-flight slot, until the client can send nothing',
    seenIn: 'https://github.com/valkey-io/valkey-glide/issues/5803',
    planted: "the client's congestion control",
    checks: ['LIVE'],
    patches: [
      {
        file: 'src/client/congestion-control.js',
        find: 'this.#givenUp.push(untilMs)',
        replace: 'this.#givenUp.push(Infinity)',
      },
    ],
    hunt: defaults,
  },
  {
    id: 'PB6',
    title: 'a retry fails because its first attempt succeeded, and the client submits the operation again',
    seenIn: 'https://github.com/cockroachdb/cockroach/issues/10023',
    planted: 'the client, on REPLY_GONE; in the original, the retry conflicted with its own write',
    checks: ['REF', 'LIN'],
    patches: [
      {
        file: library('client/core'),
        find: 'this.#fail(pending, replyGone)',
        replace: 'this.#askAnew(window, pending)',
      },
    ],
    hunt: defaults,
  },
  {
    id: 'PB7',
    title: 'a key loses its TTL in RENAME, and never expires',
    seenIn: 'https://github.com/microsoft/garnet/issues/651',
    planted: 'the Redis gateway',
    checks: ['REF', 'LIN'],
    patches: [
      {
        file: 'src/redis/multi-key-commands.js',
        find: 'storing(to, value, ttlMs, true)',
        replace: 'storing(to, value, null, true)',
      },
    ],
    hunt: defaults,
  },
  {
    id: 'PB8',
    title: "a WATCH outlives DISCARD, and aborts the connection's next transaction",
    seenIn: 'https://github.com/redis/redis/pull/209',
    planted: 'the Redis gateway; in the original, only the flag for a changed key survived',
    checks: ['REF', 'LIN'],
    patches: [
      {
        file: 'src/redis/transaction.js',
        find: 'this.end(); return ok;',
        replace: 'const kept = [...this.#watched.values()]; this.end(); kept.forEach(this.watch, this); return ok;',
      },
    ],
    hunt: defaults,
  },
  {
    id: 'PB9',
    title: 'a watch that starts at the compacted revision misses the deletions of that revision',
    seenIn: 'https://github.com/etcd-io/etcd/issues/18089',
    planted: 'the etcd application, which host and judge share',
    checks: ['REF'],
    patches: [
      {
        file: 'src/etcd/store/compaction.js',
        find: 'if (revision === purged)',
        replace: 'if (revision === purged && !changes.get(at).isDelete)',
      },
    ],
    hunt: etcdDefaults,
  },
  {
    id: 'PB10',
    title: 'a deleted key stays attached to its lease, whose end then deletes a new key of that name',
    seenIn: 'https://github.com/datenlord/etcd-client/pull/52',
    planted: 'the etcd application, which host and judge share',
    checks: ['REF'],
    patches: [
      {
        file: history,
        find: 'if (previous.lease !== noLease)',
        replace: 'if (previous.lease !== noLease && !isDelete)',
      },
      {
        file: 'src/etcd/store/deletions.js',
        find: 'yield state.live.get(key);',
        replace: `{
          if (state.live.has(key)) yield state.live.get(key);
          state.attached = state.attached.delete(attachment(selection.lease, key));
        }`,
      },
    ],
    hunt: etcdDefaults,
  },
];
