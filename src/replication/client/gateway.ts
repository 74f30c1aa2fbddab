/**
 * The backend of a gateway in a replica's process (README.md, "The gateway of the Redis protocol"). It uses ordered
 * sessions, whose requests are journaled and judged like any other client's packets.
 */
import { drawToken } from '../../client/draw-token.js';
import { type GatewayPlace, GatewaySessions } from '../../client/gateway-sessions.js';
import { E } from '../../spec/prelude.js';
import type { Configuration } from '../shared/configuration.js';
import { type ServiceMessage, serviceCodec } from '../shared/messages.js';
import { ClientCore } from './core.js';
import type { Outcome } from './outcome.js';
import type { Asked } from './pending.js';
import { type ClientOptions, membersMs, naming, openClientTransport } from './port.js';

/** The dependencies of `openRsmGateway`. */
export interface GatewayParts extends GatewayPlace<ServiceMessage> {
  readonly cluster: ClientOptions;
  readonly configuration: Configuration;
}

const retries = { retryMs: 150, retryMsMax: 1000, paced: true, random: Math.random, membersMs };

/** Opens a gateway's sessions, which take one operation per call. Returns `Left` with the reason on failure. */
export const openRsmGateway = async (
  parts: GatewayParts,
): Promise<E.Either<string, GatewaySessions<ServiceMessage, Asked, Outcome>>> => {
  const transport = await openClientTransport(parts.cluster);
  if (E.isLeft(transport)) return transport;
  const { replicas } = parts.cluster;
  const { requestBytesMax, sessionWindow: window, sessionIdleMs: idleMsMax } = parts.configuration.parameters;
  const { opener } = transport.right;
  const options = { replicas, ordered: true, requestBytesMax, window, idleMsMax, ...retries, token: drawToken, opener };
  return E.right(
    new GatewaySessions(transport.right, parts, {
      codec: serviceCodec,
      core: (effects) => new ClientCore(options, effects),
      ...naming,
    }),
  );
};
