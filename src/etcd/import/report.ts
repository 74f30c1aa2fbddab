/** What an operator must know about an import. */
import { noLease } from '../api/messages.js';
import { liveIn } from '../store/history.js';
import type { EtcdState } from '../store/state.js';
import type { BoltFile } from './bolt.js';
import { countOf, hasAuthentication, hasCorruptAlarm } from './schema.js';

/** The field `imported` of `snapshot restore --json`. The revisions are those before any bump. */
export interface ImportReport {
  readonly keys: number;
  readonly leases: number;
  readonly revision: number;
  /** The oldest revision that can be read or watched. */
  readonly oldestRevision: number;
  readonly leftOut: Readonly<Record<'members' | 'users' | 'roles' | 'alarms', number>>;
  readonly warnings: readonly string[];
}

const warningsOf = (file: BoltFile, state: EtcdState): readonly string[] => {
  const warnings: string[] = [];
  if (hasAuthentication(file))
    warnings.push(
      'etcd required authentication, but here every accepted client can read and write all keys. Restrict clients with serve --etcd-ca',
    );
  if (hasCorruptAlarm(file))
    warnings.push(
      "etcd had a CORRUPT alarm, so its members' data may differ. Compare them with `etcdctl endpoint hashkv`",
    );
  let orphans = 0;
  for (const { lease } of liveIn(state, { key: '\0', rangeEnd: '\0' }))
    if (lease !== noLease && !state.leases.has(lease)) orphans++;
  if (orphans > 0)
    warnings.push(
      `the snapshot lacks the leases of ${orphans} of its keys. As in etcd, these keys stay until you delete them`,
    );
  return warnings;
};

/** Describes the import of `file` as `state`. Throws an `ImportRefusal`. */
export const reportOf = (file: BoltFile, state: EtcdState): ImportReport => ({
  keys: state.live.size,
  leases: state.leases.size,
  revision: state.revision,
  oldestRevision: Math.max(1, state.compacted),
  leftOut: {
    members: countOf(file, 'members'),
    users: countOf(file, 'authUsers'),
    roles: countOf(file, 'authRoles'),
    alarms: countOf(file, 'alarm'),
  },
  warnings: warningsOf(file, state),
});
