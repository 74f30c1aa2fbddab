/** State transfers finish on every engine, with the default timeouts and with all sizes scaled down. */
import { describe, expect, it } from 'vitest';
import type { EndPoint } from '../../src/index.js';
import { judgedCluster, replicas, roundMs } from './judged-cluster.js';

const keys = 200;

/** A cluster in which one replica has just begun to receive a state of one piece for each key. */
const transferring = async (engine: string) => {
  const cluster = await judgedCluster(engine, { pieceBytesMax: 2048, retainBytesMax: 8192 });
  const { stopped, sent, run, ask, health } = cluster;
  const leader = health(replicas[0] as EndPoint)?.leader?.address as EndPoint;
  const receiver = replicas.findLast((address) => address !== leader) as EndPoint;
  const put = (i: number, bytes = 1900): void =>
    ask({ tag: 'set', key: Buffer.from(`k${i}`), value: new Uint8Array(bytes), when: 'always' });
  const pieces = () => sent.filter(({ message }) => /^(statePiece|piece)$/.test(message.tag));
  /** Returns the rounds that it took. */
  const until = (holds: () => boolean, each?: () => void): number => {
    for (let round = 0; round < 400; round++) {
      if (holds()) return round;
      each?.();
      run();
    }
    throw new Error(`no end after ${pieces().length} pieces`);
  };
  stopped.add(receiver);
  run(2000);
  for (let i = 0; i < keys; i++) put(i);
  until(() => health(leader)?.size?.value === keys);
  // A long cached reply, which the head of the state refers to.
  ask({ tag: 'get', key: Buffer.from('k0') });
  run(2000);
  stopped.clear();
  until(() => pieces().length > 40);
  const sender = pieces().at(-1)?.source as EndPoint;
  const hasKeys = (count: number) => (): boolean => health(receiver)?.size?.value === count;
  return { ...cluster, sender, receiver, put, pieces, until, hasKeys };
};

describe.each(['ironrsm', 'raft', 'wormpaxos'])('a state transfer of %s', (engine) => {
  it('keeps several pieces in flight, and retains the writes that arrive meanwhile', async () => {
    const { until, hasKeys, put, run, pieces } = await transferring(engine);
    for (let i = 0; i < 30; i++, run()) put(keys + i);
    expect(until(hasKeys(keys + 30))).toBeLessThan(keys / 2);
    expect(pieces().length).toBeLessThan(keys + 20);
  });

  it('resumes after its receiver has paused for five seconds', async () => {
    const { until, hasKeys, stopped, receiver, run, pieces } = await transferring(engine);
    stopped.add(receiver);
    run(5000);
    stopped.clear();
    until(hasKeys(keys));
    expect(pieces().length).toBeLessThan(keys + 30);
  });

  it('moves to another sender within seconds', async () => {
    const { until, hasKeys, stopped, sender, pieces } = await transferring(engine);
    stopped.add(sender);
    expect(roundMs * until(() => pieces().at(-1)?.source !== sender)).toBeLessThan(7000);
    until(hasKeys(keys));
  });
});
