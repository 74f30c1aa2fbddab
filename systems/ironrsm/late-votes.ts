/**
 * A vote that arrives after its batch has executed changes nothing, but would cost a step with its checks and its WAL
 * block. That is one of the leader's three steps for a lone write. To the protocol, a dropped vote is a lost packet.
 */
import type { GatewayParts } from '../../src/operations/real-node/serve.js';
import type { RsmTypes } from './refinement/types.js';

/** The test for such a vote. It stays true, because a replica's position never goes back. */
export const lateVotes: NonNullable<GatewayParts<RsmTypes>['obsolete']> = (parts) => (message) =>
  message.tag === '2b' && message.opn < (parts.state?.() ?? parts.host).executor.opsComplete;
