/** How clients reach a cluster whose hosts are replicated groups (docs/ironkv.md). */
import type { GroupMembers } from '../../../src/client/group-router.js';
import { openGroupSocket } from '../../../src/client/group-transport.js';
import type { ClientSocketOptions } from '../../../src/client/session-port.js';
import type { Codec } from '../../../src/network/codec/codec.js';
import { type GroupMessage, groupSchema } from '../../../src/network/codec/group-schema.js';
import { joinSchemas } from '../../../src/network/codec/join.js';
import { codecOf } from '../../../src/network/codec/message-codec.js';
import type { Transport } from '../../../src/network/transport.js';
import type { ClusterConfig } from '../../../src/operations/config/cluster-file.js';
import { groupMembersOf, hostsOf, replicatedName } from '../../../src/operations/config/groups.js';
import type { EndPoint } from '../../../src/spec/endpoint.js';
import { groupAddress, isGroupName } from '../../../src/spec/groups.js';
import type { E } from '../../../src/spec/prelude.js';
import { type KvMessage, kvSchema } from '../shared/messages.js';

/** The hosts of a cluster. With `groups`, they are the groups' addresses. */
export interface Addressing {
  readonly hosts: readonly EndPoint[];
  readonly groups?: GroupMembers | undefined;
}

/** The options `O` for a replicated cluster: `groups` is required, and `hosts` is derived from the group names. */
export type WithGroups<O> = Omit<O, 'hosts' | 'groups'> & { readonly groups: GroupMembers };

/** The addressing in `options`. A name that is not valid is left out here, and reported when the socket opens. */
export const addressingIn = (options: Addressing | WithGroups<unknown>): Addressing =>
  'hosts' in options
    ? { hosts: options.hosts, groups: options.groups }
    : { hosts: Object.keys(options.groups).filter(isGroupName).map(groupAddress), groups: options.groups };

/** The addressing of the cluster in `config`. */
export const addressingOf = ({ nodes }: Pick<ClusterConfig, 'nodes'>): Addressing => {
  const groups = groupMembersOf(nodes);
  return { hosts: hostsOf(nodes).map(({ address }) => address), ...(groups && { groups }) };
};

let codec: Codec<KvMessage | GroupMessage> | undefined;

/** Opens a socket through which the client addresses each Raft group as a single host. `Left` explains a failure. */
export const openGroupTransport = (
  options: ClientSocketOptions & { readonly groups: GroupMembers },
  me?: EndPoint,
): Promise<E.Either<string, Transport<KvMessage>>> => {
  codec ??= codecOf(joinSchemas(kvSchema, groupSchema));
  return openGroupSocket<KvMessage>(replicatedName('ironkv'), codec, options, me);
};
