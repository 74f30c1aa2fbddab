/** What the etcd application stores and sends, as samples for the format guard. */

import { deleteRequest } from '../../src/etcd/api/messages.js';
import { etcd } from '../../src/etcd/store/application.js';
import { commandKinds } from '../../src/etcd/store/commands.js';
import { deletionsVersion } from '../../src/etcd/store/deletions.js';
import { dateRequest } from '../../src/etcd/store/restore.js';
import { packedChargesVersion } from '../../src/key-value/quota.js';
import { toPlain } from '../../src/protocol/values/plain.js';
import { managedVersion } from '../../src/replication/shared/requests.js';
import { LocalStore, sampleCommands } from './local-store.js';

const hex = (bytes: Uint8Array = new Uint8Array()): string => Buffer.from(bytes).toString('hex');

/** Commands with their replies, and the state before and after the ticks. */
export const etcdFormat = () => {
  const store = new LocalStore();
  const log = sampleCommands.map((command) => `${hex(command)} -> ${hex(store.apply(command))}`).join('\n');
  const { state } = store;
  store.wait(2001);
  return {
    name: `${etcd.name}-application`,
    version: etcd.version,
    versionIn: 'storeVersion, src/etcd/store/state.ts',
    parts: {
      kinds: commandKinds.slice(0, commandKinds.indexOf('date')).join(' '),
      log,
      state: JSON.stringify(toPlain(state)),
      piece: hex(etcd.piece(state, null, 4096)?.bytes),
      cursor: hex(etcd.piece(state, null, 1)?.next ?? undefined),
      swept: JSON.stringify(toPlain(store.state)),
    },
  };
};

/** What protocol version 4 adds: the state after an outage that has extended a lease. */
export const etcdOutageFormat = () => {
  const store = new LocalStore();
  store.install(etcd.upgraded(store.state, managedVersion));
  for (const command of sampleCommands) store.apply(command);
  for (const gapMs of [1300, 1301, 60_000]) store.tick(gapMs);
  return {
    name: `${etcd.name}-outages`,
    version: managedVersion,
    versionIn: 'the protocol version in `withOutages`, src/etcd/store/outages.ts',
    parts: { state: JSON.stringify(toPlain(store.state)), piece: hex(etcd.piece(store.state, null, 4096)?.bytes) },
  };
};

/** What protocol version 5 adds: which deletes are deferred, and how far one tick takes them. */
export const etcdDeletionFormat = () => {
  const store = new LocalStore();
  store.install(etcd.upgraded(store.state, deletionsVersion));
  for (const [key, count] of Object.entries({ a: 256, b: 257, c: 2000 })) {
    for (let i = 0; i < count; i++) store.put(key + i);
    store.run('deleteRange', deleteRequest.encode({ key, rangeEnd: `${key}~` }));
  }
  const deferred = JSON.stringify(store.state.deletions);
  const refusal = hex(store.run('deleteRange', deleteRequest.encode({ key: 'b' })));
  store.tick(1);
  return {
    name: `${etcd.name}-deletions`,
    version: deletionsVersion,
    versionIn: 'deletionsVersion, src/etcd/store/deletions.ts',
    parts: { deferred, refusal, piece: hex(etcd.piece(store.state, null, 1)?.bytes) },
  };
};

/** What protocol version 6 adds: the packed charges. */
export const etcdChargesFormat = () => {
  const store = new LocalStore();
  store.install(etcd.upgraded(store.state, packedChargesVersion));
  for (const command of sampleCommands) store.apply(command);
  const piece = hex(etcd.piece(store.state, null, 4096)?.bytes);
  for (const bytes of [256, 257]) store.put('key', bytes);
  return {
    name: `${etcd.name}-charges`,
    version: packedChargesVersion,
    versionIn: 'packedChargesVersion, src/key-value/quota.ts',
    parts: { piece, usedBytes: String(store.state.usedBytes) },
  };
};

/** What a restore adds. Its data directory has at least protocol version 9, so no earlier release opens it. */
export const etcdRestoreFormat = () => {
  const store = new LocalStore();
  store.install(etcd.bumpRevision(store.state, 'date', 0));
  const piece = hex(etcd.piece(store.state, null, 4096)?.bytes);
  const refusal = hex(store.run('barrier', new Uint8Array()));
  const dated = hex(store.run('date', dateRequest.encode({ dateMs: 1_800_000_000_000 })));
  return {
    name: `${etcd.name}-restore`,
    version: 9,
    versionIn: 'the protocol version of a restored data directory, src/operations/backup/new-node.ts',
    parts: { kinds: commandKinds.join(' '), piece, refusal, dated },
  };
};
