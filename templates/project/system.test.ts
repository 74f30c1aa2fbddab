import { type EndPoint, endPoint, O, type Packet } from 'ironkeel/protocol';
import { contractSuite, refinementSuite } from 'ironkeel/vitest';
import { describe, expect, it } from 'vitest';
import type { TicketMessage } from './messages.js';
import { type Node, ticketProtocol } from './protocol.js';
import { tickets } from './system.js';

const first: EndPoint = endPoint('10.0.0.1:7000');
const second: EndPoint = endPoint('10.0.0.2:7000');
const client: EndPoint = endPoint('10.0.1.1:9000');

const take = (seqno: number) => ({ source: client, target: first, message: { tag: 'take', seqno } }) as const;

const fresh: Node = ticketProtocol.init({ nodes: [first, second] }, first);

const pass = (number: number, seqno: number): Packet<TicketMessage> => ({
  source: first,
  target: second,
  message: { tag: 'pass', number, client, seqno },
});

describe('the first node', () => {
  it('gives a new request the next number', () => {
    const given = ticketProtocol.step(fresh, { tag: 'give', packet: take(1) });
    expect(given).toMatchObject(O.some({ state: { highest: 1 }, sends: [pass(1, 1)] }));
  });

  it('gives a retry the same number', () => {
    const after = O.toNullable(ticketProtocol.step(fresh, { tag: 'give', packet: take(1) }))?.state ?? fresh;
    expect(ticketProtocol.step(after, { tag: 'give', packet: take(1) })).toEqual(O.none);
    const again = ticketProtocol.step(after, { tag: 'giveAgain', packet: take(1) });
    expect(again).toMatchObject(O.some({ state: { highest: 1 }, sends: [pass(1, 1)] }));
  });
});

// The generic checks: simulated clusters with faults, random step schedules, the codec and the initial states.
await refinementSuite(tickets, { runs: 12, steps: 500 });

// Three real nodes: the numbers continue after all of them crash, and their journals pass an audit.
await contractSuite('./system.ts', {
  workload: async ({ client, round }) => expect(await client('take')).toBe(round + 1),
});
