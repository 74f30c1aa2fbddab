/**
 * The backend of a gateway in a host's process (README.md, "The gateway of the Redis protocol"). It uses ordered
 * sessions, whose requests reach the host as ordinary packets, and so are journaled and checked.
 */

import { drawToken } from '../../../src/client/draw-token.js';
import { type GatewayPlace, GatewaySessions } from '../../../src/client/gateway-sessions.js';
import type { Transport } from '../../../src/network/transport.js';
import { E } from '../../../src/spec/prelude.js';
import type { KvHost } from '../host/host.js';
import { type Command, textOfKey } from '../shared/commands.js';
import type { Configuration } from '../shared/configuration.js';
import { type KvMessage, kvCodec } from '../shared/messages.js';
import { ClientCore } from './core.js';
import { HostDirectory } from './directory.js';
import { HostTimes } from './host-times.js';
import type { ClientCoreOptions } from './options.js';
import type { Settlement } from './outcome.js';
import { type ClientOptions, defaultRetries, naming, openClientTransport } from './port.js';
import { RangeCache } from './range-cache.js';
import { Repeats } from './repeats.js';
import { askStatus } from './status.js';

/** A gateway's dependencies. */
export interface GatewayParts extends GatewayPlace<KvMessage> {
  readonly cluster: ClientOptions;
  readonly configuration: Configuration;
}

const retries = { ...defaultRetries, random: Math.random };

/** Whether `host` owns `key`. Skips decoding the key if the map has a single entry. */
export const isOwnedBy = ({ map, index }: Pick<KvHost, 'map' | 'index'>, key: Uint8Array): boolean =>
  map.hostAt(map.entries().length === 1 ? 0 : map.positionOf(textOfKey(key))) === index;

/** The length of the value at `key`: 0 if `host` owns the key and it is absent, `undefined` if it is not the owner. */
export const valueBytesAt = (host: Pick<KvHost, 'table' | 'map' | 'index'>, key: Uint8Array): number | undefined =>
  host.table.get(textOfKey(key))?.length ?? (isOwnedBy(host, key) ? 0 : undefined);

/** A gateway's sessions. */
export type KvSessions = GatewaySessions<KvMessage, Command, Settlement>;

type Opened = Promise<E.Either<string, KvSessions>>;

/** A gateway's sessions share their range cache, host clock estimates and retry budget. */
const sessionsOn = (
  transport: Transport<KvMessage>,
  place: GatewayPlace<KvMessage> | { readonly timeoutMs: number },
  chosen: Partial<ClientCoreOptions> & Pick<ClientCoreOptions, 'hosts' | 'window' | 'directory'>,
): KvSessions => {
  const shared = {
    ranges: new RangeCache(),
    times: new HostTimes(),
    repeats: new Repeats(),
  };
  const options = {
    ordered: true,
    survivesExpiry: true,
    nonce: drawToken,
    ...retries,
    ...shared,
    ...chosen,
  };
  return new GatewaySessions(transport, place, {
    codec: kvCodec,
    core: (effects) => new ClientCore(options, effects),
    ...naming,
  });
};

/** The sessions of a gateway in the process of an unreplicated host. `chosen` overrides the options of their cores. */
export const kvSessionsOn = (
  transport: Transport<KvMessage>,
  parts: Omit<GatewayParts, 'cluster'>,
  chosen: Partial<ClientCoreOptions>,
): KvSessions => {
  const { hosts, parameters } = parts.configuration;
  const directory = new HostDirectory(hosts);
  const reliableHost = directory.learn(parts.me);
  return sessionsOn(transport, parts, {
    hosts,
    window: parameters.sessionWindowMax,
    directory,
    reliableHost,
    ...chosen,
  });
};

/** Opens a socket, and creates the sessions of `kvSessionsOn` on it. `Left` explains a failure. */
export const openKvGateway = async (parts: GatewayParts, localOnly = new WeakSet<Command>()): Opened => {
  const transport = await openClientTransport(parts.cluster);
  return E.isLeft(transport) ? transport : E.right(kvSessionsOn(transport.right, parts, { localOnly }));
};

/** Opens the sessions of a gateway to replicated groups. Its own group is the first host. `Left` explains a failure. */
export const openGroupGateway = async (cluster: ClientOptions, window: number, timeoutMs: number): Opened => {
  const transport = await openClientTransport(cluster);
  if (E.isLeft(transport)) return transport;
  const { hosts } = cluster;
  const chosen = { hosts, window, directory: new HostDirectory(hosts), firstHost: 0, unorderedReads: true };
  return E.right(sessionsOn(transport.right, { timeoutMs }, chosen));
};

/** The total number of keys on all hosts, or `undefined` if a host does not answer. */
export const countKeys = async (cluster: ClientOptions, timeoutMs: number): Promise<number | undefined> => {
  // Uses a separate socket, so that status replies do not mix with replies to requests.
  const statuses = await askStatus(cluster, timeoutMs);
  if (E.isLeft(statuses)) return undefined;
  let keys = 0;
  for (const { answer, standing } of statuses.right) {
    if (standing === 'left') continue;
    if (answer === undefined) return undefined;
    keys += answer.keys;
  }
  return keys;
};
