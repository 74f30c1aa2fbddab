import { expect, it } from 'vitest';
import { type EndPoint, endPoint, libraryCaller } from '../../src/index.js';
import { wormlog } from '../../systems/wormlog/system.js';
import { Lockstep } from '../layers/lockstep.js';

const addressOf = (i: number): EndPoint => endPoint(`10.0.0.${i}:7000`);
const library = addressOf(9);
const nodes = ['sequencer', 'sequencer', 'server', 'server', 'server'].map((role, i) => ({
  id: String(i + 1),
  address: addressOf(i + 1),
  roles: [role],
}));

it('appends in two round trips on Paxos, across segments and after a failover', async () => {
  const description = { nodes, application: undefined, parameters: { segmentLength: 8 } };
  const cluster = new Lockstep(await wormlog.definition(), description, [library]);
  const positions: number[] = [];
  const append = (): number => {
    const id = positions.length;
    const request = { op: 'append', value: Uint8Array.of(id) } as const;
    cluster.deliver({ source: libraryCaller, target: library, message: { tag: 'request', id, request } });
    const delays = cluster.delaysUntil(() => cluster.replies.length > id);
    const { message } = cluster.replies[id] ?? {};
    positions.push(message?.tag === 'reply' && message.outcome.is === 'at' ? message.outcome.position : -1);
    return delays;
  };
  const twenty = (): readonly number[] => Array.from({ length: 20 }, append);
  append();
  expect(twenty()).toEqual(Array(20).fill(4));
  cluster.killAfter(addressOf(1), 0);
  append();
  expect(twenty()).toEqual(Array(20).fill(4));
  expect(positions).toEqual([...new Set(positions)].sort((a, b) => a - b));
  expect(positions[0]).toBe(0);
});
