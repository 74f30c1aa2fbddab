/** `reliable`: acknowledgements and retransmission for any system. [README](reliable/README.md) has its protocol. */

import { networks, ordered } from '../../protocol/network.js';
import type { ActionTypes } from '../../refinement/definition.js';
import type { HostTypes, SystemTypes } from '../../refinement/system-types.js';
import { ModuleFault } from '../../services/modules/modules.js';
import type { EndPoint } from '../../spec/endpoint.js';
import type { Lifted } from '../compose/layer.js';
import { lift } from '../compose/lift.js';
import { assertPositive, assertSafeUnder, assertSystem, claimsOf, covers, toleratesRetries } from '../compose/needs.js';
import type { TypedSystem } from '../define-system.js';
import type { ReliableHost } from './reliable/host.js';
import { type Streamed, streamedSchema } from './reliable/messages.js';
import { type StreamedState, streamedProtocol } from './reliable/protocol.js';

/** The types of `reliable(system)`, from those of the system. */
export type ReliableTypes<T extends HostTypes> = Lifted<
  T,
  StreamedState<T['state'], T['message']>,
  Streamed<T['message']>,
  ReliableHost<T['message'], T['host']>
>;

/** The options of `reliable`. `C` are the system's constants. */
export interface ReliableOptions<C> {
  /** How long a node waits for an acknowledgement before it retransmits. Default 50. */
  readonly resendMs?: number;
  /** Unacknowledged messages for one peer at which a node pauses its inner system. Default 128. */
  readonly windowMax?: number;
  /** The nodes of a cluster. A system made with `membersOf` does not need it. */
  readonly nodes?: (constants: C) => readonly EndPoint[];
}

/**
 * Delivers the messages between the nodes of `system` once and in order, in bounded memory. The result is called
 * `NAME-reliable`. It needs a system that is safe under `ordered`, has a fixed set of nodes, and recognizes the retries
 * of its clients; otherwise it throws a `ModuleFault`. The result is safe under every network, and as live as the
 * system is under `ordered` unless a node stops permanently.
 */
export const reliable = <T extends ActionTypes & SystemTypes>(
  system: TypedSystem<T>,
  { resendMs = 50, windowMax = 128, nodes }: ReliableOptions<T['constants']> = {},
): TypedSystem<ReliableTypes<T>> => {
  assertSystem('reliable', system);
  assertPositive('reliable', 'resendMs', resendMs);
  assertPositive('reliable', 'windowMax', windowMax);
  const { parts, name } = system;
  const { plain } = parts;
  if (parts.members !== undefined)
    throw new ModuleFault(
      `reliable needs a fixed set of nodes, but the members of ${name} can change: use it as it is`,
    );
  const nodesOf = nodes ?? (plain && ((c: T['constants']) => plain.describe(c).nodes.map(({ address }) => address)));
  if (nodesOf === undefined)
    throw new ModuleFault(`reliable cannot tell the nodes of ${name} from its constants: pass the option nodes`);
  if (parts.clients !== undefined && !toleratesRetries(parts, claimsOf(parts)))
    throw new ModuleFault(
      `reliable needs a system that recognizes a client's retry, but ${name} does not declare toleratesRetries: declare it, or apply seqNum first`,
    );
  const settings = { resendMs, windowMax };
  return lift(system, {
    ...streamedProtocol(parts.protocol, nodesOf, settings),
    suffix: 'reliable',
    schema: streamedSchema(parts.schema),
    host: async () => (await import('./reliable/refinement.js')).reliableHost<T>(nodesOf, settings),
    sentMax: ({ streams }) =>
      Math.max(0, ...[...streams.values()].map((stream) => stream.acknowledged + stream.unacknowledged.length)),
    claims: (claims) => {
      assertSafeUnder('reliable', name, claims, ordered, 'add it to safeUnder if that holds');
      const isLive = covers(claims.liveUnder, ordered);
      return { safeUnder: networks, liveUnder: isLive ? networks.filter(({ crashes }) => !crashes) : [] };
    },
  });
};
