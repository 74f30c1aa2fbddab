/** The term in the headers of responses. */
import { expect, test } from 'vitest';
import { headerOnly } from '../../src/etcd/api/messages.js';
import { chunksOf } from '../../src/etcd/api/slices.js';
import { ClusterInfo } from '../../src/etcd/server/cluster.js';
import { type HealthParts, healthFrom } from '../../src/replication/refinement/health.js';

test('four leaders in turn have rising terms', () => {
  const membership = { members: [...'abc'].map((address) => ({ address })), awaited: null, former: [] };
  const view = { seqno: 1, proposer: 0 };
  const parts = { membership, view, leadsInTurn: true } as unknown as HealthParts;
  const info = new ClusterInfo({ cluster: 'c', me: 'a', nameOf: String, health: () => healthFrom(parts) });
  const termOfLeader = (turn: number): unknown => {
    Object.assign(view, { seqno: 1 + Math.floor(turn / 3), proposer: turn % 3 });
    info.stepped();
    return headerOnly.decode(Buffer.concat(chunksOf(info.withHeader({ revision: 1, body: [] })))).header?.term;
  };
  expect([0, 1, 2, 3].map(termOfLeader)).toEqual([2, 3, 4, 5]);
});
