/** Snapshots of `raft(api)`. They restore into a new cluster of the same system, or of any replication engine. */
import { E, type EndPoint, restoredBy, type SnapshotNode, type SnapshotParts } from '../../../src/index.js';
import { appliedAfter, type MachineServer } from '../protocol/machine.js';
import { hasVoter } from '../protocol/quorum.js';
import { entriesToRecover } from '../protocol/recovery.js';
import type { Executable } from '../shared/machine.js';
import { machineReplicas } from './saved-log.js';

/** `application` is the service's name and version, as the engines record them. */
export const machineSnapshots = <A>(
  executable: Executable<A>,
  application: string,
): SnapshotParts<MachineServer<A>> => {
  type Restored = SnapshotParts<MachineServer<A>>['restored'];
  const exported = (...[, then, { nodes }, lost]: Parameters<Restored>) => {
    if (lost.length > 0)
      return E.left(
        `--lose does not apply, because the snapshots of a majority of replicas are enough. Remove ${lost.join(', ')}`,
      );
    const ahead = then.reduce((a, b) => (b.state.raft.applied > a.state.raft.applied ? b : a));
    // A node that lost its disk may have acknowledged entries that it no longer has, until it is promoted again.
    const isVoter = ({ index, state: { life } }: SnapshotNode<MachineServer<A>>): boolean =>
      ahead.state.raft.configs.every(({ members }) => hasVoter(members, nodes[index]?.address as EndPoint, life));
    const voters = then.filter(isVoter).map(({ state }) => state.raft);
    const needed = Math.floor(nodes.length / 2) + 1;
    const entries = voters.length >= needed ? entriesToRecover(ahead.state.raft, voters) : [];
    const { app, time } = entries.reduce((m, entry) => appliedAfter(executable, m, entry).machine, ahead.state.machine);
    const lacks = `whatever replica ${nodes[ahead.index]?.id} had not yet executed when it was saved. To recover every acknowledged write, pass snapshots of ${needed} of the ${nodes.length} voting replicas`;
    return E.right({ state: { app, time }, ...(voters.length < needed && { lacks }) });
  };
  const imported = (initial: MachineServer<A>, carried: unknown): MachineServer<A> => ({
    ...initial,
    machine: { ...initial.machine, app: (carried as { readonly app: A }).app },
  });
  const portable = { service: 'replication', agreed: { application }, exported, imported };
  return {
    holds: ({ machine: { count } }) => `${count} ${count === 1 ? 'request' : 'requests'} executed`,
    // A service counts its data when it gets its first quota.
    usedBytes: ({ machine }) => executable.serviceLimits?.configured({}, machine.app, Infinity)?.usedBytes,
    restored: restoredBy(portable),
    replicas: machineReplicas(),
    fromPeer: (initial, { machine }) => ({ ...initial, machine }),
    portable: {
      ...portable,
      // An engine's state may hold timers and versions.
      objection: () => `raft(api) restores only its own snapshots: configure the service as an engine's "application"`,
    },
  };
};
