/** What an operator must know about an import. */
import { noLease } from '../api/messages.js';
import { liveIn } from '../store/history.js';
import type { EtcdState } from '../store/state.js';
import type { BoltFile } from './bolt.js';
import { ImportRefusal } from './refusal.js';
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

const authenticationRisk =
  'etcd required authentication, but here every accepted client can read and write all keys. Restrict clients with serve --etcd-ca';

const corruptionRisk =
  "etcd had a CORRUPT alarm, so its members' data may differ. Compare them with `etcdctl endpoint hashkv`";

/** The risks that the operator has accepted. */
export interface AcceptedRisks {
  readonly dropsAuth?: boolean | undefined;
  readonly acceptsLoss?: boolean | undefined;
}

/** Throws an `ImportRefusal` if the import has a risk that is not among `accepted`. */
export const assertRisksAccepted = (file: BoltFile, accepted: AcceptedRisks): void => {
  if (hasAuthentication(file) && accepted.dropsAuth !== true)
    throw new ImportRefusal(
      `has users and roles, which cannot be imported: ${authenticationRisk}, and pass --drop-auth to import the data`,
    );
  if (hasCorruptAlarm(file) && accepted.acceptsLoss !== true)
    throw new ImportRefusal(`may be corrupt: ${corruptionRisk}, and pass --accept-loss to import this copy`);
};

const warningsOf = (file: BoltFile, state: EtcdState): readonly string[] => {
  const warnings: string[] = [];
  if (hasAuthentication(file)) warnings.push(authenticationRisk);
  if (hasCorruptAlarm(file)) warnings.push(corruptionRisk);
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
