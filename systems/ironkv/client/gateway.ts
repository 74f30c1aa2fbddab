/**
 * The backend of a gateway in a host's process (README.md, "The gateway of the Redis protocol"). It uses
 * sessions, whose requests reach the host as ordinary packets, and so are journaled and checked.
 */

import { drawToken } from '../../../src/client/draw-token.js';
import { type GatewayPlace, type GatewaySession, GatewaySessions } from '../../../src/client/gateway-sessions.js';
import type { ClientMachine } from '../../../src/client/session-port.js';
import type { Transport } from '../../../src/network/transport.js';
import type { Shards } from '../../../src/redis/sharded/shards.js';
import { E } from '../../../src/spec/prelude.js';
import type { KvHost } from '../host/host.js';
import { type Command, textOfKey } from '../shared/commands.js';
import type { Configuration } from '../shared/configuration.js';
import { type KvMessage, kvCodec } from '../shared/messages.js';
import { ClientCore } from './core.js';
import { HostDirectory } from './directory.js';
import { HostTimes } from './host-times.js';
import { HostsWatch } from './hosts-watch.js';
import { KeySpace } from './key-space.js';
import type { ClientEffects, ScaleOptions } from './options.js';
import { Outages } from './outages.js';
import type { Settlement } from './outcome.js';
import { type ClientOptions, defaultRetries, naming, openClientTransport } from './port.js';
import { RangeCache } from './range-cache.js';
import { Repeats } from './repeats.js';
import { SnapshotPort } from './snapshot-port.js';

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

type Session = GatewaySession<Command, Settlement>;

/** A gateway's sessions. */
export interface KvSessions {
  /** Lends an ordered session, until its `close`. */
  session(): Session;
  close(): Promise<void>;
  /** Use it only once the hosts serve key snapshots. */
  readonly keySpace: () => KeySpace;
  readonly routing: Omit<Shards, 'unordered'> & { readonly unordered: () => Session };
}

/** Overrides the options of a gateway's cores. */
export type GatewayChoices = Partial<ScaleOptions>;

/** An owner is down after this many of the longest retry delays, or after this share of a longer timeout. */
const down = { retries: 5, timeoutShare: 1 / 6 };

/** A client that only probes. The gateway's other clients are idle while it refuses their requests. */
const proberOf = (
  outages: Outages,
  directory: HostDirectory,
  effects: ClientEffects,
): ClientMachine<KvMessage, Command> => {
  const hosts = new HostsWatch(directory, effects);
  return {
    busy: true,
    get wakeAtMs() {
      return outages.wakeAtMs;
    },
    request: () => {
      throw new Error('the client that probes hosts takes no requests');
    },
    onTime: (nowMs) => outages.onTime(nowMs, effects),
    onPacket: (source, message) => {
      const host = directory.numberOf(source);
      if (host === undefined || message.tag !== 'status') return;
      hosts.onStatus(message);
      outages.heard(host);
      outages.onStatus(host, message, effects);
    },
    close: () => undefined,
  };
};

/** A gateway's sessions share their range cache, host clock estimates and retry budget. */
const sessionsOn = (
  transport: Transport<KvMessage>,
  place: GatewayPlace<KvMessage> | { readonly timeoutMs: number },
  chosen: GatewayChoices & Pick<ScaleOptions, 'hosts' | 'window'> & { readonly directory: HostDirectory },
): KvSessions => {
  const shared = { ranges: new RangeCache(), times: new HostTimes(), repeats: new Repeats() };
  const fixed = { ordered: true, survivesExpiry: true, nonce: drawToken };
  const options = { ...fixed, ...retries, ...shared, ...chosen };
  const { directory, ranges, retryMsMax, reliableHost = 0 } = options;
  const downMs = Math.max(down.retries * retryMsMax, down.timeoutShare * place.timeoutMs);
  const outages = new Outages({
    directory,
    ranges,
    suspectMs: retryMsMax,
    gateway: { downMs, localHost: options.reliableHost },
  });
  const coreWith = (own: ScaleOptions) => (effects: ClientEffects) => new ClientCore(own, effects);
  const core = coreWith({ ...options, outages });
  const sessions = new GatewaySessions(transport, place, { codec: kvCodec, core, ...naming });
  sessions.session((effects) => proberOf(outages, directory, effects));
  const unordered = coreWith({ ...options, outages, ordered: false, paced: false });
  const ownerOf = (key: Uint8Array): number => ranges.hostOf(textOfKey(key)) ?? reliableHost;
  let keySpace: KeySpace | undefined;
  const snapshotPortOf = (effects: ClientEffects): SnapshotPort => {
    const port = new SnapshotPort({ ...options, outages }, effects);
    keySpace = new KeySpace(port, place.timeoutMs, options.nonce);
    return port;
  };
  return {
    keySpace: () => {
      if (keySpace === undefined) sessions.session(snapshotPortOf);
      return keySpace as KeySpace;
    },
    session: () => sessions.session(),
    close: () => sessions.close(),
    routing: {
      window: options.window,
      count: () => directory.addresses.length,
      ownerOf,
      outageAt: (owner) => (outages.isDown(owner) ? { tag: 'failed', error: outages.errorAt(owner) } : undefined),
      unordered: () => sessions.session(unordered),
    },
  };
};

/** The sessions of a gateway in the process of an unreplicated host. */
export const kvSessionsOn = (
  transport: Transport<KvMessage>,
  parts: Omit<GatewayParts, 'cluster'>,
  chosen: GatewayChoices,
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
export const openKvGateway = async (
  parts: GatewayParts,
  localOnly = new WeakSet<Command>(),
): Promise<E.Either<string, KvSessions>> => {
  const transport = await openClientTransport(parts.cluster);
  return E.isLeft(transport) ? transport : E.right(kvSessionsOn(transport.right, parts, { localOnly }));
};

/** The sessions of a gateway to replicated groups. Its own group is the first host. */
export const groupSessionsOn = (
  transport: Transport<KvMessage>,
  timeoutMs: number,
  chosen: GatewayChoices & Pick<ScaleOptions, 'hosts' | 'window'>,
): KvSessions =>
  sessionsOn(
    transport,
    { timeoutMs },
    { directory: new HostDirectory(chosen.hosts), firstHost: 0, unorderedReads: true, ...chosen },
  );
