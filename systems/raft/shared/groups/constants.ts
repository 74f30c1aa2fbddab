/** The constants of `replicated(system)`: the groups, and the parameters that Raft and the batching add. */
import type { EndPoint, ParametersIn, ParameterTable } from '../../../../src/host/index.js';
import { coreParameterTable } from '../core.js';

/** The parameters that the transformer adds: default, minimum, maximum, meaning. All are node-local. */
export const groupParameterTable = {
  ...coreParameterTable,
  batchRequestsMax: [256, 1, 65_536, 'packets in one log entry', 'own'],
  batchBytesMax: [1 << 18, 1, 1 << 24, 'bytes of one log entry; a single packet may exceed it', 'own'],
  pipelineMax: [4, 1, 1024, 'entries appended and not yet committed, above which batches fill', 'own'],
  requestsHeldMax: [16_384, 1, 1 << 20, 'packets that a leader queues, and reads that wait; it drops the rest', 'own'],
  heldBytesMax: [1 << 26, 1, 2 ** 32, 'bytes of queued packets at which a leader drops further ones', 'own'],
} as const satisfies ParameterTable;

/** A value for each of `groupParameterTable`. */
export type GroupParameters = ParametersIn<typeof groupParameterTable>;

/** One group, as the node's cluster configuration describes it. */
export interface Group {
  readonly name: string;
  /** The endpoint of the inner host that the group replicates. */
  readonly address: EndPoint;
  /** The initial voters; none for a group that was added to a running cluster. */
  readonly founders: readonly EndPoint[];
  /** The founders, and the nodes that joined later. */
  readonly nodes: readonly EndPoint[];
}

/** The constants of a cluster of groups. `C` are those of the inner system. */
export interface GroupConstants<C = unknown> {
  readonly inner: C;
  readonly groups: readonly Group[];
  readonly administrators: readonly EndPoint[];
  readonly parameters: GroupParameters;
}

/** Voters and learners of one group. */
export const groupMembersMax = 16;

/** Groups of one cluster. */
export const groupsMax = 256;

/** Removed nodes that a group remembers, so that it can tell them of their removal. */
export const formerMembersMax = 64;

/**
 * The election timeouts after which a voter repeats an introduction that it has sent `tries` times before. The wait
 * grows, because a group that was removed never answers.
 */
export const introductionTimeouts = (tries: number): number => Math.min(2 + tries, 120);

/** The group of the node at `me`. Throws if the constants do not name that node. */
export const groupOf = ({ groups }: GroupConstants, me: EndPoint): Group => {
  const group = groups.find(({ nodes }) => nodes.includes(me));
  if (group === undefined) throw new Error(`${me} is in no group: list it in the cluster configuration`);
  return group;
};
