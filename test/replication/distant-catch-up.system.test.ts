/** Catch-up follows the transport's hints, also at the protocol version of a cluster with nodes of 0.4.0. */
import { afterEach, describe, expect, it, vi } from 'vitest';
import type { EndPoint } from '../../src/index.js';
import { campaignOnly } from '../campaign-size.js';
import { judgedCluster, links, replicas } from './judged-cluster.js';

afterEach(() => vi.restoreAllMocks());

const keys = 24;
const [leader, , follower] = replicas as [EndPoint, EndPoint, EndPoint];

/** A cluster whose stopped follower lacks one batch, or one piece, of the usual size for each key. */
const lagging = async (engine: string, retainBytesMax = 2 ** 22) => {
  const parameters = { catchUpBytesMax: 2 ** 16, pieceBytesMax: 2 ** 16, batchBytesMax: 2 ** 16, retainBytesMax };
  const cluster = await judgedCluster(engine, parameters, 4);
  const { stopped, ask, run, sent, health } = cluster;
  stopped.add(follower);
  for (let i = 0; i < keys; i++)
    ask({ tag: 'set', key: Buffer.from(`k${i}`), value: new Uint8Array(60_000), when: 'always' });
  for (let round = 0; round < 400 && health(leader)?.size?.value !== keys; round++) run();
  run(500);
  sent.length = 0;
  const count = (tag: string): number => sent.filter(({ message }) => message.tag === tag).length;
  return { ...cluster, count };
};

describe.each(['ironrsm', ...campaignOnly('wormpaxos')])('%s', (engine) => {
  it.each([
    ['catchUpSupply', 2 ** 22],
    ['statePiece', 2 ** 16],
  ])('makes a %s up to eight times as large on a long link', async (tag, retainBytesMax) => {
    const { stopped, run, health, count } = await lagging(engine, retainBytesMax);
    vi.spyOn(links, 'windowBytes').mockReturnValue(4e6);
    stopped.clear();
    run(1200);
    expect(health(follower)?.size?.value).toBe(keys);
    expect(count(tag)).toBeGreaterThanOrEqual(keys / 8);
    expect(count(tag)).toBeLessThan(keys / 2);
  });

  it('does not repeat a supply that is in transit, until five seconds have passed', async () => {
    const { deliver, ask, run, count, health } = await lagging(engine);
    const opn = health(leader)?.applied?.value;
    ask({ tag: 'set', key: Buffer.from('large'), value: new Uint8Array(20_000), when: 'always' });
    run(1000);
    vi.spyOn(links, 'isSendingTo').mockReturnValue(true);
    const supplies = [100, 5000, 100].map((ms) => {
      deliver({ source: follower, target: leader, message: { tag: 'catchUpRequest', opn } });
      run(ms);
      return count('catchUpSupply');
    });
    expect(supplies).toEqual([1, 1, 2]);
  });

  it('keeps asking for an unstreamed piece while it arrives, so that its supplier keeps the state', async () => {
    const { stopped, run, count } = await lagging(engine, 2 ** 16);
    stopped.clear();
    for (let round = 0; round < 100 && count('statePiece') < 6; round++) run();
    vi.spyOn(links, 'isArrivingFrom').mockReturnValue(true);
    for (const supplier of replicas.slice(0, 2)) stopped.add(supplier);
    run(100);
    const before = count('stateRequest');
    run(400);
    expect(count('stateRequest')).toBeGreaterThan(before);
  });
});
