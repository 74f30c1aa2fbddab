/** The Redis gateways of simulated hosts and groups. */
import type { RedisBackend } from '../../../../src/checks/redis/cluster.js';
import type { EndPoint } from '../../../../src/spec/endpoint.js';
import { groupSessionsOn, kvSessionsOn } from '../../client/gateway.js';
import { groupStoreOn, kvStoreOn } from '../../client/resp-store.js';
import { ownerOf } from '../../protocol/delegation-map.js';
import { type HostState, versionOf } from '../../protocol/protocol.js';
import type { KvTypes } from '../../refinement/types.js';
import { bulkVersion, type Command, textOfKey } from '../../shared/commands.js';
import type { Configuration } from '../../shared/configuration.js';
import { keySnapshotVersion } from '../../shared/key-snapshots.js';
import { kvCodec, wireMax } from '../../shared/messages.js';

/** Room for the keys, values, pipelines and sessions of Redis clients. */
export const redisParameters = {
  ...{ keyBytesMax: 256, valueBytesMax: 20_000, deliveryBytesPerMs: 4096 },
  ...{ sessionsMax: 64, sessionWindowMax: { oneOf: [4, 64, 64] } },
};

/** With fewer versions than keys in use, transactions would drop each other's versions, and never commit. */
export const redisSizes = { versionsKept: 128 };

const isSwitched = (state: HostState | undefined): boolean => state !== undefined && versionOf(state) >= 2;

const hasBulk = (state: HostState | undefined): boolean => state !== undefined && versionOf(state) >= bulkVersion;

const hasSnapshots = (state: HostState | undefined): boolean =>
  state !== undefined && versionOf(state) >= keySnapshotVersion;

/** A real gateway asks the hosts through a second socket. */
const keysIn = (states: ReadonlyMap<EndPoint, HostState>): number =>
  [...states.values()].reduce((sum, { table }) => sum + table.size, 0);

/** A gateway on a member of each of the groups `hosts`. It reaches its own group over the network too. */
export const groupRedisBackend: typeof redisBackend = ({ hosts: all, parameters }, hosts) => ({
  codec: kvCodec,
  hosts,
  isInProcess: false,
  hasVersions: () => true,
  hasSnapshots: (states) => hosts.every((host) => hasSnapshots(states.get(host))),
  open: ({ me, transport, timeoutMs, retries, random }, states) => {
    const cluster = { hosts: [...new Set([me, ...all])], window: parameters.sessionWindowMax };
    const chosen = { ...retries, ...cluster, nonce: () => random.int(0, wireMax.nonce) };
    const sessions = groupSessionsOn(transport, timeoutMs, chosen);
    return groupStoreOn(sessions, {
      ...parameters,
      hasBulk: () => hasBulk(states.get(me)),
      hasSnapshots: () => hasSnapshots(states.get(me)),
      countKeys: async () => keysIn(states),
    });
  },
});

/**
 * A gateway on each of `hosts`. It guesses the results of batched GETs from its host's durable state, which may lag.
 */
export const redisBackend = (configuration: Configuration, hosts: readonly EndPoint[]): RedisBackend<KvTypes> => ({
  codec: kvCodec,
  hosts,
  isInProcess: true,
  hasVersions: (states) => hosts.every((host) => isSwitched(states.get(host))),
  hasSnapshots: (states) => hosts.every((host) => hasSnapshots(states.get(host))),
  open: ({ me, transport, openDoor, timeoutMs, retries, random }, states) => {
    const localOnly = new WeakSet<Command>();
    const chosen = { ...retries, localOnly, nonce: () => random.int(0, wireMax.nonce) };
    const valueAt = (key: string): Uint8Array | undefined => states.get(me)?.table.get(key);
    const owns = (key: Uint8Array): boolean => {
      const state = states.get(me);
      return state !== undefined && ownerOf(state.map, textOfKey(key)) === state.index;
    };
    return kvStoreOn(kvSessionsOn(transport, { configuration, me, openDoor, timeoutMs }, chosen), localOnly, {
      ...configuration.parameters,
      nearby: { owns, valueAt },
      sizeOf: (key) => (owns(key) ? (valueAt(textOfKey(key))?.length ?? 0) : undefined),
      hasVersions: () => isSwitched(states.get(me)),
      hasBulk: () => hasBulk(states.get(me)),
      hasSnapshots: () => hasSnapshots(states.get(me)),
      countKeys: async () => keysIn(states),
    });
  },
});
