/** `ironkv-replicated` as one value: IronKV, with a Raft group for each host (ironkv-replicated/README.md). */
import { E } from '../../../src/spec/prelude.js';
import { entry } from '../../../src/system/checks/exploration-entry.js';
import { type SystemParts, systemOf } from '../../../src/system/define-system.js';
import { replicated } from '../../raft/public/transformer.js';
import { hostImage } from '../protocol/image.js';
import { isRead } from '../shared/commands.js';
import { kvSchemaOf } from '../shared/messages.js';
import { ironkv } from '../system.js';
import type { ReplicatedKvTypes } from './types.js';

/** A group's members need equal constants, so these list no joined groups, and allow any group to have joined. */
const ofGroups = systemOf({
  ...ironkv.parts,
  constants: (cluster) => {
    const constants = ironkv.parts.constants(cluster);
    return E.isLeft(constants) ? constants : E.right({ ...constants.right, grouped: true as const });
  },
});

/** IronKV wrapped by `replicated`, without its tools. */
export const replicatedKv = replicated(ofGroups, {
  // An ordered read changes its session, and `version` may issue a version.
  isRead: (m) =>
    m.tag === 'statusRequest' ||
    (m.tag === 'request' && !m.ordered && m.command.tag !== 'version' && isRead(m.command)),
  first: ['tick'],
  chosen: ['bury', 'dropVersions', 'inform', 'delegate'],
  image: hostImage,
  machine: async () => (await import('../refinement/machine.js')).kvMachine,
  simulation: {
    draw: (random, options) => ({
      ...options,
      nodes: options.nodes ?? random.pick([2, 2, 2, 3]),
      // A simulated gateway never repeats a request to its own host, and a group may lose one.
      systemOptions: {
        changingShare: 0.25,
        busyAdministrators: random.chance(0.5),
        ...options.systemOptions,
        gatewayShare: 0,
      },
    }),
    earlierStrangers: kvSchemaOf(2),
    joined: ({ joined = [] }) => joined,
    goals: [
      'executed write',
      'move completed',
      'range moved in pieces',
      'delivery repeated',
      'delivery sent again',
      'retry answered from its record',
      'redirect',
    ],
  },
});

/** A key-value store that is both sharded and replicated. */
export const ironkvReplicated = systemOf<ReplicatedKvTypes>({
  ...(replicatedKv.parts as unknown as SystemParts<ReplicatedKvTypes>),
  capabilities: { deadlines: true, ttls: true, quota: true },
  tools: () => import('../tools/group-tools.js'),
  gateway: { open: async (parts) => (await import('../client/group-resp-store.js')).groupRespStore(parts) },
  ...(ironkv.parts.members && { members: ironkv.parts.members }),
  explorations: () => ({
    'ironkv-replicated': entry({
      size: { what: 'writes by the session', min: 0, max: 2, default: 1 },
      bound: { what: 'failovers', min: 1, max: 2, default: 1 },
      make: async (writes, failovers) =>
        replicatedKv.modelOnSpec((await import('../checks/models/groups.js')).oneMove(writes, failovers)),
    }),
  }),
});
