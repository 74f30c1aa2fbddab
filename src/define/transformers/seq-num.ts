/** `seqNum`: duplicate suppression for any system. [README](seq-num/README.md) has its protocol and assumptions. */
import type { Claims } from '../../checks/simulator/simulated-system.js';
import { async } from '../../protocol/network.js';
import type { ActionTypes } from '../../refinement/definition.js';
import type { SystemTypes } from '../../refinement/system-types.js';
import { lift } from '../compose/lift.js';
import { assertPositive, assertSafeUnder, assertSystem, claimsOf, toleratesRetries } from '../compose/needs.js';
import type { TypedSystem } from '../define-system.js';
import { claimsWithNumbers } from './seq-num/claims.js';
import { numberedSchema } from './seq-num/messages.js';
import { numberedProtocol } from './seq-num/protocol.js';
import type { SeqNumTypes } from './seq-num/types.js';

export type { SeqNumTypes } from './seq-num/types.js';

/** Numbers that a node keeps one by one for each source. */
const aboveMaxDefault = 1_024;

/** `seqNum`, with `check` in the place of its check of the inner claims. */
const uncheckedSeqNum = <T extends ActionTypes & SystemTypes>(
  system: TypedSystem<T>,
  aboveMax = aboveMaxDefault,
  check?: (claims: Claims) => void,
): TypedSystem<SeqNumTypes<T>> => {
  const { parts } = system;
  const hasClients = parts.clients !== undefined;
  // Real clients cannot load the simulation, and simulated ones must behave like them.
  const dropsRetries = (claims: Claims | undefined): boolean =>
    !toleratesRetries(parts, hasClients ? claimsOf(parts) : claims);
  return lift(system, {
    ...numberedProtocol(parts.protocol, aboveMax),
    suffix: 'seqnum',
    schema: numberedSchema(parts.schema),
    host: async () => (await import('./seq-num/refinement.js')).numberedHost<T>(aboveMax),
    numberOf: ({ number }) => number,
    retryKeepsNumber: dropsRetries,
    sentMax: ({ next }) => Math.max(0, ...next.values()),
    claims: (claims) => {
      check?.(claims);
      // If the inner system ignores a request, or the reply is lost, a client whose retries are dropped waits forever.
      return claimsWithNumbers(hasClients && dropsRetries(claims) ? { ...claims, liveUnder: [] } : claims);
    },
  });
};

/**
 * Numbers the packets of `system` and drops duplicates. The result is called `NAME-seqnum`. It needs a system that is
 * safe under `async`, and adds duplicates to every network that the system survives. Throws a `ModuleFault` otherwise.
 */
export const seqNum = <T extends ActionTypes & SystemTypes>(
  system: TypedSystem<T>,
  aboveMax = aboveMaxDefault,
): TypedSystem<SeqNumTypes<T>> => {
  assertSystem('seqNum', system);
  assertPositive('seqNum', 'aboveMax', aboveMax);
  const advice = 'use reliable, which also delivers in order';
  return uncheckedSeqNum(system, aboveMax, (claims) => assertSafeUnder('seqNum', system.name, claims, async, advice));
};
