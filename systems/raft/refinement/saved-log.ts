/** The log's part in backups and restores, for every state machine on Raft. */
import type { SnapshotParts } from '../../../src/index.js';
import type { WithRaft } from '../protocol/core.js';
import { compactedTo, emptyLogAt } from '../protocol/log.js';

/** `initial`, with the core of a saved server. Another server's data stands for the applied entries. */
export const withLog = <S extends WithRaft>(initial: S, { raft }: S): S => ({
  ...initial,
  raft: { ...raft, log: compactedTo(raft.log, raft.applied), outbound: null, inbound: null },
});

/** The entry has term 0, in which no server leads. */
export const afterFirstEntry = <S extends WithRaft>(s: S): S => ({
  ...s,
  raft: { ...s.raft, log: emptyLogAt(1, 0), commit: 1, applied: 1 },
});

/** For a server that keeps all results of its log in the field `machine`. */
export const machineReplicas = <S extends WithRaft & { readonly life: number }>(): NonNullable<
  SnapshotParts<S>['replicas']
> => ({
  executedPath: ['raft', 'applied'],
  dataPaths: [['machine']],
  withoutData: (initial, state) => ({ ...withLog(initial, state), life: state.life }),
  afterFirstEntry,
});
