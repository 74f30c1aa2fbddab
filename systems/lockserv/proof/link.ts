/** Maps each step of LockServ's protocol to the actions of LockServ.tla. */
import type { Packet } from '../../../src/spec/packet.js';
import { type LinkTypes, provedModule } from '../../../src/tla/index.js';
import type { lockServProtocol } from '../protocol.js';
import type { LockServMessage } from '../shared.js';

const actions = { ask: 'Ask', enqueue: 'OnLock', take: 'OnGrant', release: 'Release', pass: 'OnUnlock' } as const;

/** At most one agent holds the lock, if the network duplicates no packet. */
export const proofs = [
  provedModule<LinkTypes<typeof lockServProtocol>>(new URL('LockServ.tla', import.meta.url), {
    invariant: 'Inv',
    safety: 'Safety',
    link: ({ constants: { nodes }, start }) => {
      const [server, ...agents] = nodes;
      const module = start({ Agents: new Set(agents) });
      const inFlight = new Map(agents.map((agent) => [agent, { lock: 0, locked: 0, unlock: 0 }]));
      const count = ({ source, target, message }: Packet<LockServMessage>, change: number): void => {
        const counts = inFlight.get(source === server ? target : source);
        if (counts !== undefined) counts[message.tag] += change;
      };
      return ({ host, step, after: { role }, sends }) => {
        if (step.tag === 'ignore') return 'linked';
        const packet = 'packet' in step ? step.packet : undefined;
        module.take(actions[step.tag], host === server ? (packet?.source ?? host) : host);
        if (packet !== undefined) count(packet, -1);
        for (const sent of sends) count(sent, 1);
        if (role.tag === 'serving') module.expect('queue', [], role.queue);
        else module.expect('Holds', [host], role.tag === 'holding');
        for (const [agent, counts] of inFlight) module.expect('InFlight', [agent], counts);
        return 'linked';
      };
    },
  }),
];
