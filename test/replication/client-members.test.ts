/** A client follows members that change without being told (README.md, "What clients add"). */

import { describe, expect, it } from 'vitest';
import { ClientCore } from '../../src/replication/client/core.js';
import type { EndPoint } from '../../src/spec/endpoint.js';
import { defaultParameters, firstLimits } from '../../systems/ironrsm/shared/configuration.js';
import { ballotSpan, type Message, type RsmMessage } from '../../systems/ironrsm/shared/messages.js';
import { clientAt, replicaAt } from '../ironrsm/recorder.js';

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
  it('fetches the member list after a redirect to a later configuration, and follows the redirect', () => {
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

  it('asks all replicas for the member list if none answers', () => {
    const { client, sent } = clientOf(1000);
    client.onTime(5000);
    expect(sent.map(([targets, tag]) => [targets.length, tag])).toContainEqual([3, 'statusRequest']);
  });

  it('falls back to all configured nodes if none of the last known members answers', () => {
    const { client, sent } = clientOf(1000);
    client.onPacket(replicaAt(0), status([replicaAt(0)]), 1);
    client.onTime(5000);
    expect(sent).toContainEqual([[0, 1, 2].map(replicaAt), 'statusRequest']);
    expect(sent.at(-1)).toEqual([[replicaAt(0)], 'open']);
  });

  it('polls the members in turn, and all known nodes after an unanswered poll', () => {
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
