/**
 * The Redis gateway of a member of a replicated group. It is an ordinary client of all groups, its own included,
 * because the node in its process may be a follower whose state lags.
 */

import { clientSocketFor } from '../../../src/operations/config/cluster-file.js';
import { groupMembersOf } from '../../../src/operations/config/groups.js';
import type { RespStoreParts } from '../../../src/operations/real-node/serve.js';
import type { RespStore } from '../../../src/redis/store.js';
import type { HostTypes } from '../../../src/refinement/system-types.js';
import { groupsOf } from '../../../src/spec/groups.js';
import { E } from '../../../src/spec/prelude.js';
import { bulkVersion } from '../shared/commands.js';
import { defaultParameters } from '../shared/configuration.js';
import { keySnapshotVersion } from '../shared/key-snapshots.js';
import { groupSessionsOn } from './gateway.js';
import { countKeys, type RangeCounter } from './key-count.js';
import { sampleKey } from './key-sample.js';
import { keysProbeOf } from './moving-keys.js';
import { tagProbeOf } from './moving-tags.js';
import { withFills } from './owner-fills.js';
import { openClientTransport } from './port.js';
import { groupStoreOn } from './resp-store.js';

/** Long enough for a group to elect a leader. */
const countKeysTimeoutMs = 3000;

/** Sends each command to the leader of the group that owns its key. */
export const groupRespStore = async ({
  config,
  me,
  timeoutMs,
  activeVersion,
}: Pick<RespStoreParts<HostTypes>, 'config' | 'me' | 'timeoutMs' | 'activeVersion'>): Promise<
  E.Either<string, RespStore>
> => {
  const groups = groupsOf(config.nodes);
  const own = groups.filter(({ nodes }) => nodes.some(({ address }) => address === me));
  // Skip other groups marked `joined`, which may not have been added yet. Replies reveal those that were.
  const hosts = [...new Set([...own, ...groups.filter(({ joined }) => !joined)])].map(({ address }) => address);
  const cluster = { ...clientSocketFor(config), hosts, groups: groupMembersOf(config.nodes) };
  const { keyBytesMax, valueBytesMax, sessionWindowMax } = { ...defaultParameters, ...config.parameters };
  const transport = await openClientTransport(cluster);
  if (E.isLeft(transport)) return transport;
  const gateway = groupSessionsOn(transport.right, timeoutMs, { hosts, window: sessionWindowMax });
  const counted = (countIn: RangeCounter): Promise<number | undefined> =>
    countKeys(cluster, countKeysTimeoutMs, countIn);
  const sampled = (): Promise<Uint8Array | undefined> => sampleKey(cluster, countKeysTimeoutMs);
  const tags = { probe: tagProbeOf(cluster), keysProbe: keysProbeOf(cluster), timeoutMs };
  const hasBulk = (): boolean => (activeVersion?.() ?? 1) >= bulkVersion;
  const store = groupStoreOn(gateway, {
    keyBytesMax,
    valueBytesMax,
    countKeys: counted,
    sampleKey: sampled,
    tags,
    hasBulk,
    hasSnapshots: () => (activeVersion?.() ?? 1) >= keySnapshotVersion,
  });
  return E.right(withFills(store, config));
};
