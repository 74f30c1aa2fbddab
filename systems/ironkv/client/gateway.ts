/**
 * What stands behind a gateway in a host's process (README.md, "The gateway of the Redis protocol"): ordered sessions,
 * whose requests enter the host as packets like any other client's, journaled and judged.
 */
import { drawToken } from '../../../src/client/draw-token.js';
import { type GatewayPlace, GatewaySessions } from '../../../src/client/gateway-sessions.js';
import { E } from '../../../src/spec/prelude.js';
import type { KvHost } from '../host/host.js';
import { type Command, textOfKey } from '../shared/commands.js';
import type { Configuration } from '../shared/configuration.js';
import { type KvMessage, kvCodec } from '../shared/messages.js';
import { ClientCore } from './core.js';
import { HostDirectory } from './directory.js';
import { HostTimes } from './host-times.js';
import type { Settlement } from './outcome.js';
import { type ClientOptions, naming, openClientTransport, renewMsDefault } from './port.js';
import { RangeCache } from './range-cache.js';
import { Repeats } from './repeats.js';
import { askStatus } from './status.js';

/** What a gateway works on. */
export interface GatewayParts extends GatewayPlace<KvMessage> {
  readonly cluster: ClientOptions;
  readonly configuration: Configuration;
}

const retries = { retryMs: 100, retryMsMax: 1000, renewMs: renewMsDefault, random: Math.random };

/** Whether `host` owns `key`. One that owns everything, or nothing, makes no text of it. */
export const isOwnedBy = ({ map, index }: Pick<KvHost, 'map' | 'index'>, key: Uint8Array): boolean =>
  map.hostAt(map.entries().length === 1 ? 0 : map.positionOf(textOfKey(key))) === index;

/** Bytes of the value at `key`: 0 where `host` owns the key and has none, `undefined` where another host owns it. */
export const valueBytesAt = (host: Pick<KvHost, 'table' | 'map' | 'index'>, key: Uint8Array): number | undefined =>
  host.table.get(textOfKey(key))?.length ?? (isOwnedBy(host, key) ? 0 : undefined);

/** The sessions of a gateway, which share what they know of ranges and clocks. `Left`: one sentence. */
export const openKvGateway = async (
  parts: GatewayParts,
): Promise<E.Either<string, GatewaySessions<KvMessage, Command, Settlement>>> => {
  const transport = await openClientTransport(parts.cluster);
  if (E.isLeft(transport)) return transport;
  const { hosts, parameters } = parts.configuration;
  const directory = new HostDirectory(hosts);
  const shared = {
    ranges: new RangeCache(),
    directory,
    times: new HostTimes(),
    repeats: new Repeats(),
  };
  const session = { ordered: true, window: parameters.sessionWindowMax, nonce: drawToken };
  const options = { hosts, ...session, ...retries, paced: true, ...shared, reliableHost: directory.learn(parts.me) };
  return E.right(
    new GatewaySessions(transport.right, parts, {
      codec: kvCodec,
      core: (effects) => new ClientCore(options, effects),
      ...naming,
    }),
  );
};

/** The keys of all hosts together; `undefined` where one does not answer. */
export const countKeys = async (cluster: ClientOptions, timeoutMs: number): Promise<number | undefined> => {
  // Over a socket of its own: the answers must not meet those to requests.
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
