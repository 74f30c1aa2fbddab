/**
 * `seqNum`: makes of a system that is safe where the network repeats nothing one that is safe where it repeats packets.
 * [README](seq-num/README.md) says how, and what is assumed.
 */
import { codecOf } from '../network/codec/message-codec.js';
import type { ActionTypes } from '../refinement/definition.js';
import type { SystemTypes } from '../refinement/system-types.js';
import type { ClientParts } from '../system/asked-system.js';
import { systemOf, type TypedSystem } from '../system/define-system.js';
import { numberedCluster } from './seq-num/cluster.js';
import { numberedExplorations } from './seq-num/exploration.js';
import { type Numbered, numberedSchema, unnumbered } from './seq-num/messages.js';
import { numberedProtocol } from './seq-num/protocol.js';
import type { SeqNumTypes } from './seq-num/types.js';

export type { SeqNumTypes } from './seq-num/types.js';

/** Numbers that a node keeps one by one for each source. */
const aboveMaxDefault = 1_024;

/** What clients say. A request that is asked again is the same packet, which is taken once. */
const numberedClients = <M>({ request, answer, call, ...same }: ClientParts<M>): ClientParts<Numbered<M>> => ({
  ...same,
  request: (asked, seqno) => ({ tag: 'numbered', number: seqno, message: request(asked, seqno) }),
  answer: (asked, seqno, { message }) => answer(asked, seqno, message),
  call: (packet) => call(unnumbered(packet)),
});

/**
 * `system` with numbers on its packets, called `NAME-seqnum`. Its gateway is not carried over, nor are its snapshots,
 * the return of nodes that forgot, models of its host code, or what the spec says of single steps.
 */
export const seqNum = <T extends ActionTypes & SystemTypes>(
  system: TypedSystem<T>,
  aboveMax = aboveMaxDefault,
): TypedSystem<SeqNumTypes<T>> => {
  const { gateway: _, service: __, snapshots: ___, returning: ____, said: _____, ...parts } = system.parts;
  // Tools send the messages of the original system.
  const {
    tools: _tools,
    protocol,
    schema,
    host,
    cluster,
    stepInvariants,
    status,
    clients,
    audit,
    versions,
    ...same
  } = parts;
  const { encode } = codecOf(schema);
  return systemOf<SeqNumTypes<T>>({
    ...same,
    protocol: numberedProtocol(protocol, aboveMax),
    schema: numberedSchema(schema),
    fixed: [],
    // Migrations and the switchover are written for the inner state. The number alone makes old files fail clearly.
    ...(versions && { versions: { current: versions.current } }),
    ...(host && { host: async () => (await import('./seq-num/refinement.js')).numberedHost(await host(), aboveMax) }),
    ...(stepInvariants && {
      stepInvariants: stepInvariants.map(({ name, source, check }) => ({
        ...{ name, source },
        check: (before, after) => check(before.inner, after.inner),
      })),
    }),
    cluster: (constants) => numberedCluster(cluster(constants), encode),
    ...(status && {
      status: {
        request: (nonce) => ({ tag: 'numbered', number: nonce, message: status.request(nonce) }),
        fieldsIn: ({ message }, nonce) => status.fieldsIn(message, nonce),
      },
    }),
    ...(clients && { clients: (constants) => numberedClients(clients(constants)) }),
    simulation: async () =>
      (await import('./seq-num/simulation.js')).numberedSimulation(await system.simulated(), encode),
    ...(audit && {
      audit: async () => {
        const { clientMessages, requestsIn } = await audit();
        return { clientMessages: clientMessages.length === 0 ? [] : ['numbered'], requestsIn };
      },
    }),
    explorations: (numbered) => numberedExplorations(system, numbered),
  });
};
