/** Lookups share a thread pool with the write-ahead log, so few may run at once. */
import { setImmediate as turn } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import { addressesOf, limitedResolver, lookupThreads } from '../../../src/network/names/resolver.js';
import { E } from '../../../src/spec/prelude.js';

/** A resolver with two threads, whose lookups end when the test says so. */
const blocked = () => {
  const running = new Map<string, () => void>();
  const clock = { nowMs: 0 };
  const lookUp = (host: string) => new Promise<string[]>((done) => running.set(host, () => done(['10.0.0.1'])));
  const finish = async (host: string): Promise<void> => {
    running.get(host)?.();
    running.delete(host);
    await turn();
  };
  return { resolve: limitedResolver(lookUp, 2, () => clock.nowMs), running: () => [...running.keys()], finish, clock };
};

describe('the limited resolver', () => {
  test('runs two lookups at a time, and one for all callers of a name', async () => {
    const { resolve, running, finish } = blocked();
    const [first, , , again] = ['a', 'b', 'c', 'a', 'd'].map((host) => resolve(host));
    expect(running()).toEqual(['a', 'b']);
    await finish('a');
    expect([await first, await again]).toEqual([['10.0.0.1'], ['10.0.0.1']]);
    expect(running()).toEqual(['b', 'c']);
  });

  test('keeps a thread free of names that were slow', async () => {
    const { resolve, running, finish, clock } = blocked();
    for (const host of ['slow1', 'slow2']) void resolve(host);
    clock.nowMs = 10_000;
    for (const host of ['slow1', 'slow2']) await finish(host);
    for (const host of ['slow1', 'slow2', 'fast']) void resolve(host);
    expect(running()).toEqual(['slow1', 'fast']);
  });

  test('drops a queued lookup that has no waiters', async () => {
    const { resolve, running, finish } = blocked();
    const abort = new AbortController();
    for (const host of ['a', 'b']) void resolve(host);
    const dropped = expect(resolve('c', abort.signal)).rejects.toThrow('aborted');
    abort.abort();
    await finish('a');
    await dropped;
    expect(running()).toEqual(['b']);
  });

  test('uses one thread of a small pool', () => {
    expect([undefined, '2', '3', '64'].map(lookupThreads)).toEqual([2, 1, 1, 2]);
  });
});

describe('the addresses of a name', () => {
  test('are sorted with IPv4 first, without those that identify no machine', async () => {
    const found = ['FD00:0::2', 'fe80::1', '10.0.0.2', '0.0.0.0', '10.0.0.1', '::ffff:10.0.0.3', '10.0.0.2'];
    expect(await addressesOf('a', async () => found)).toEqual(E.right(['10.0.0.1', '10.0.0.2', 'fd00::2']));
  });

  test('never lead from localhost to another machine', async () => {
    expect(await addressesOf('a.localhost', async () => ['10.0.0.1'])).toEqual(
      E.left('the host name a.localhost resolves to no usable address (10.0.0.1)'),
    );
  });
});
