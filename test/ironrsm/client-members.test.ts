/** A client follows members that change without being told (README.md, "What clients add"). */

import { describe, expect, it } from 'vitest';
import { ClientCore } from '../../src/replication/client/core.js';
import type { EndPoint } from '../../src/spec/endpoint.js';
import { defaultParameters, firstLimits } from '../../systems/ironrsm/shared/configuration.js';
import { ballotSpan, type Message, type RsmMessage } from '../../systems/ironrsm/shared/messages.js';
import { clientAt, replicaAt } from './recorder.js';

const later = { seqno: ballotSpan + 1, proposer: 1 };
const comer = clientAt(5);

const status = (members: readonly EndPoint[]): Message<'status'> => ({
  ...{ tag: 'status', nonce: 0, view: later, leading: true, opsComplete: 9, truncationPoint: 9, sessions: 1 },
  ...{
    belongs: true,
    awaited: null,
    limits: firstLimits(defaultParameters),
    members: members.map((address) => ({ address, key: 'its key' })),
  },
});

const clientOf = (membersMs?: number) => {
  const sent: (readonly [readonly EndPoint[], RsmMessage['tag']])[] = [];
  const keys: string[] = [];
  const client = new ClientCore(
    {
      ...{ replicas: [0, 1, 2].map(replicaAt), ordered: false, window: 4, token: () => 8, random: () => 0 },
      ...{ retryMs: 100, retryMsMax: 100, ...(membersMs && { membersMs }) },
    },
    {
      send: (targets, { tag }) => sent.push([targets, tag]) > 0,
      settled: () => undefined,
      know: (member, key) => keys.push(`${member} ${key}`),
    },
  );
  client.request(0, new Uint8Array(), 10_000);
  return { client, sent, keys };
};

describe('a client of IronRSM', () => {
  it('asks who the members are where it is sent to one of a later configuration, and goes there', () => {
    const { client, sent, keys } = clientOf();
    client.onPacket(replicaAt(0), { tag: 'redirect', view: later }, 1);
    expect(sent.at(-1)).toEqual([[replicaAt(0)], 'statusRequest']);
    client.onPacket(comer, status([comer]), 2);
    expect(keys).toEqual([]);
    client.onPacket(replicaAt(0), status([replicaAt(0), comer]), 2);
    expect(keys).toContain(`${comer} its key`);
    client.onPacket(comer, { tag: 'opened', token: 8, session: 3, time: 0 }, 3);
    expect([client.session?.id, sent.at(-1)]).toEqual([3, [[comer], 'request']]);
  });

  it('asks all for it where nobody answers', () => {
    const { client, sent } = clientOf(1000);
    client.onTime(5000);
    expect(sent.map(([targets, tag]) => [targets.length, tag])).toContainEqual([3, 'statusRequest']);
  });

  it('asks all of its file where none of the members that it heard of last answers', () => {
    const { client, sent } = clientOf(1000);
    client.onPacket(replicaAt(0), status([replicaAt(0)]), 1);
    client.onTime(5000);
    expect(sent).toContainEqual([[0, 1, 2].map(replicaAt), 'statusRequest']);
    expect(sent.at(-1)).toEqual([[replicaAt(0)], 'open']);
  });

  it('looks by one member after the other, and by all that it knows after a look without an answer', () => {
    const { client, sent } = clientOf();
    const look = () => {
      client.look();
      return sent.at(-1);
    };
    expect(look()).toEqual([[replicaAt(0)], 'statusRequest']);
    client.onPacket(replicaAt(0), status([replicaAt(0), comer]), 1);
    expect(look()).toEqual([[comer], 'statusRequest']);
    expect(look()).toEqual([[...[0, 1, 2].map(replicaAt), comer], 'statusRequest']);
  });
});
