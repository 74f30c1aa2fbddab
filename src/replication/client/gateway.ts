/**
 * The backend of a gateway in a replica's process (README.md, "The gateway of the Redis protocol"). Its
 * sessions' requests are journaled and judged like any other client's packets.
 */

import { drawToken } from '../../client/draw-token.js';
import { type GatewayPlace, GatewaySessions } from '../../client/gateway-sessions.js';
import type { Transport } from '../../network/transport.js';
import { E } from '../../spec/prelude.js';
import type { Configuration } from '../shared/configuration.js';
import { type ServiceMessage, serviceCodec } from '../shared/messages.js';
import { ClientCore } from './core.js';
import type { ClientCoreOptions } from './options.js';
import type { Outcome } from './outcome.js';
import type { Asked } from './pending.js';
import { type ClientOptions, defaultRetries, naming, openClientTransport } from './port.js';

/** The dependencies of `openRsmGateway`. */
export interface GatewayParts extends GatewayPlace<ServiceMessage> {
  readonly cluster: ClientOptions;
  readonly configuration: Configuration;
  /** In an ordered session, the default, a lost request delays all later ones until its retry. */
  readonly ordered?: boolean;
}

const retries = { ...defaultRetries, random: Math.random };

type Sessions = GatewaySessions<ServiceMessage, Asked, Outcome>;

/** A gateway's sessions on `transport`. `chosen` overrides the options of their cores. */
export const rsmSessionsOn = (
  transport: Transport<ServiceMessage>,
  place: GatewayPlace<ServiceMessage> | { readonly timeoutMs: number },
  { requestBytesMax, sessionWindow: window, sessionIdleMs: idleMsMax }: Configuration['parameters'],
  chosen: Partial<ClientCoreOptions> & Pick<ClientCoreOptions, 'replicas'>,
): Sessions => {
  const options = {
    ordered: true,
    requestBytesMax,
    window,
    idleMsMax,
    ...retries,
    token: drawToken,
    // A reload can change the node's key.
    get opener() {
      return transport.opener;
    },
    ...chosen,
  };
  return new GatewaySessions(transport, place, {
    codec: serviceCodec,
    core: (effects) => new ClientCore(options, effects),
    ...naming,
  });
};

/** Opens a gateway's sessions, which take one operation per call. Returns `Left` with the reason on failure. */
export const openRsmGateway = async (parts: GatewayParts): Promise<E.Either<string, Sessions>> => {
  const transport = await openClientTransport(parts.cluster);
  if (E.isLeft(transport)) return transport;
  const { replicas } = parts.cluster;
  const { ordered = true } = parts;
  const chosen = { replicas, ordered, repeatsOvertaken: !ordered };
  return E.right(rsmSessionsOn(transport.right, parts, parts.configuration.parameters, chosen));
};
