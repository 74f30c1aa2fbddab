import { afterEach, describe, expect, it, vi } from 'vitest';
import type { EndPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';
import { askStatus } from '../../systems/ironkv/client/client.js';
import { bytes, textOf } from './host-cluster.js';
import { LoopbackCluster } from './loopback-cluster.js';

const right = <L, R>(e: E.Either<L, R>): R => {
  if (E.isLeft(e)) throw new Error(JSON.stringify(e.left));
  return e.right;
};

/** The key number `n`; in the order of numbers. */
const key = (n: number): Uint8Array => bytes(`key-${String(n).padStart(6, '0')}`);

/** How long answers are waited for: on a machine that is busy with something else, too. */
const patienceMs = 30_000;

describe('a client of IronKV over real sockets', () => {
  let cluster: LoopbackCluster;

  afterEach(async () => {
    await cluster.stop();
    expect(cluster.violations).toEqual([]);
  });

  it('reads its own writes, with each command', async () => {
    cluster = await LoopbackCluster.start(1);
    const client = await cluster.client();
    expect(right(await client.get(bytes('a')))).toBe(null);
    expect(right(await client.length(bytes('a')))).toBe(null);
    expect(right(await client.set(bytes('a'), bytes('one')))).toBe(true);
    expect(right(await client.set(bytes('a'), bytes('two'), { when: 'absent' }))).toBe(false);
    expect(right(await client.set(bytes('b'), bytes('two'), { when: 'present' }))).toBe(false);
    expect(textOf(right(await client.get(bytes('a'))) as Uint8Array)).toBe('one');
    expect(right(await client.compareAndSet(bytes('a'), bytes('one'), bytes('1')))).toBe(true);
    expect(right(await client.compareAndSet(bytes('a'), null, bytes('1')))).toBe(false);
    expect(right(await client.increment(bytes('a'), 41))).toBe(42);
    expect(right(await client.append(bytes('a'), bytes('!')))).toBe(3);
    expect(right(await client.length(bytes('a')))).toBe(3);
    expect(await client.increment(bytes('a'))).toMatchObject(E.left({ tag: 'Failed', error: 'NOT_AN_INTEGER' }));
    expect(right(await client.delete(bytes('a')))).toBe(true);
    expect(right(await client.delete(bytes('a')))).toBe(false);
  });

  it('writes several keys atomically if they have the expected values and are on one host', async () => {
    cluster = await LoopbackCluster.start(2);
    const client = await cluster.client();
    const [a, b] = [bytes('a'), bytes('b')];
    const set = (key: Uint8Array, text: string) => ({ tag: 'set', key, value: bytes(text), when: 'always' }) as const;
    expect(right(await client.all([set(a, '1'), set(b, '1')], { expected: [{ key: a, value: null }] }))).toBe(true);
    expect(right(await client.all([set(a, '2'), set(b, '2')], { expected: [{ key: a, value: null }] }))).toBe(false);
    expect(
      right(
        await client.all([
          { tag: 'increment', key: a, by: 1 },
          { tag: 'delete', key: b },
        ]),
      ),
    ).toBe(true);
    expect(textOf(right(await client.get(a)) as Uint8Array)).toBe('2');
    expect(right(await client.get(b))).toBe(null);
    const administrator = await cluster.administrator();
    const recipient = cluster.configuration.hosts[1] as EndPoint;
    expect(E.isRight(await administrator.shard({ lo: b, hi: null, recipient }, patienceMs))).toBe(true);
    expect(await client.all([set(a, '3'), set(b, '3')])).toMatchObject(E.left({ tag: 'Failed', error: 'KEYS_APART' }));
    expect(textOf(right(await client.get(a)) as Uint8Array)).toBe('2');
    const many = Array.from({ length: 2000 }, () => set(a, '4'));
    expect(await client.all([set(a, '4'), ...many])).toMatchObject(E.left({ tag: 'BadArgument' }));
    const noValue = { ...set(a, '4'), value: 1 } as unknown as ReturnType<typeof set>;
    expect(await client.all([set(a, '4'), noValue])).toMatchObject(E.left({ tag: 'BadArgument' }));
  });

  it('fails a group of writes as a whole, unless it is told to skip the failing write', async () => {
    cluster = await LoopbackCluster.start(1, { valueBytesMax: 50 });
    const client = await cluster.client({ valueBytesMax: 50 });
    const strict = { timeoutMs: patienceMs };
    const set = { tag: 'set', key: 'a', value: 'text', when: 'always' } as const;
    const increment = { tag: 'increment', key: 'b', by: 1 } as const;
    const append = { tag: 'append', key: 'b', value: 'x'.repeat(50) } as const;
    await client.set('b', 'text');
    for (const [write, error] of [
      [increment, 'NOT_AN_INTEGER'],
      [{ ...increment, key: 'a' }, 'NOT_AN_INTEGER'],
      [{ tag: 'add', key: 'b', by: bytes('1'), kind: 'decimal' }, 'NOT_A_NUMBER'],
      [append, 'VALUE_TOO_LARGE'],
      [{ tag: 'overwrite', key: 'b', at: 50, value: 'x' }, 'VALUE_TOO_LARGE'],
    ] as const)
      expect(await client.all([set, write], strict)).toMatchObject(E.left({ tag: 'Failed', error }));
    const unaware = await cluster.client({ valueBytesMax: 100 });
    expect(await unaware.all([set, append], strict)).toMatchObject(E.left({ tag: 'ValueTooLarge' }));
    const expire = { tag: 'expire', key: 'b', ttlMs: 0, when: 'ending' } as const;
    expect(await client.all([expire, increment], strict)).toMatchObject(E.left({ tag: 'BadArgument' }));
    expect(right(await client.all([set, increment], { ...strict, expected: [{ key: 'b', value: '1' }] }))).toBe(false);
    expect(right(await client.get('a'))).toBe(null);
    const ordered = await cluster.client({ ordered: true });
    expect(await ordered.all([set, increment])).toMatchObject(E.left({ tag: 'BadArgument' }));
    expect(right(await ordered.all([set, increment], { strict: false }))).toBe(true);
    expect(right(await client.length('a'))).toBe(4);
  });

  it('applies each of several concurrent strict groups once', async () => {
    cluster = await LoopbackCluster.start(1);
    const client = await cluster.client();
    const add = (key: string, by: number) => ({ tag: 'increment', key, by }) as const;
    const transfer = () => client.all([add('a', -1), add('b', 1)], { strict: true, timeoutMs: patienceMs });
    expect(await Promise.all(Array.from({ length: 8 }, transfer))).toEqual(Array(8).fill(E.right(true)));
    expect([right(await client.increment('a', 0)), right(await client.increment('b', 0))]).toEqual([-8, 8]);
  });

  it('refuses a key and a value one byte above the limits, and stores nothing', async () => {
    cluster = await LoopbackCluster.start(1, { keyBytesMax: 10, valueBytesMax: 50 });
    const knowing = await cluster.client({ keyBytesMax: 10, valueBytesMax: 50 });
    const unknowing = await cluster.client();
    for (const client of [knowing, unknowing]) {
      const long = await client.set(new Uint8Array(11), bytes('x'));
      expect(long).toMatchObject(E.left({ tag: 'KeyTooLong', known: 'not executed' }));
      const large = await client.set(bytes('x'), new Uint8Array(51));
      expect(large).toMatchObject(E.left({ tag: 'ValueTooLarge', known: 'not executed' }));
      expect(right(await client.set(new Uint8Array(10), new Uint8Array(50)))).toBe(true);
    }
    expect(cluster.hostAt(0).table.size).toBe(1);
  });

  it('takes strings for keys and values', async () => {
    cluster = await LoopbackCluster.start(1);
    const client = await cluster.client();
    expect(await client.compareAndSet('é', null, '1')).toEqual(E.right(true));
    const expected = [{ key: 'é', value: '1' }];
    expect(await client.all([{ tag: 'append', key: 'é', value: '0' }], { expected })).toEqual(E.right(true));
    expect(await client.increment(Buffer.from('é'))).toEqual(E.right(11));
    expect(await client.keys('é')).toEqual(E.right([new TextEncoder().encode('é')]));
  });

  it('refuses an invalid request with a specific error, and retains nothing', async () => {
    cluster = await LoopbackCluster.start(1);
    const client = await cluster.client({ window: 1 });
    const wrong = [
      ...[0.5, 2 ** 53, Number.NaN, Infinity].map((by) => client.increment(bytes('a'), by)),
      client.get('\ud800'),
      client.set(bytes('a'), 1 as unknown as Uint8Array),
      client.set(bytes('a'), bytes('x'), { when: 'sometimes' as 'always' }),
      client.append(bytes('a'), undefined as unknown as Uint8Array),
      client.compareAndSet(bytes('a'), 1 as unknown as Uint8Array, bytes('x')),
      client.get(bytes('a'), { timeoutMs: Number.NaN }),
      client.get(bytes('a'), { timeoutMs: -1 }),
    ];
    for (const answer of await Promise.all(wrong)) {
      expect(answer).toMatchObject(E.left({ tag: 'BadArgument', known: 'not executed' }));
    }
    expect(right(await client.increment(bytes('a'), -(2 ** 53) + 1))).toBe(-(2 ** 53) + 1);
    expect(right(await client.increment(bytes('a'), -0))).toBe(-(2 ** 53) + 1);
  });

  it('reaches keys that are spread over three hosts, and pipelines', async () => {
    cluster = await LoopbackCluster.start(3);
    const [, second, third] = cluster.configuration.hosts;
    // Who is not answered for a while asks other hosts, which redirect it: so long that none of this machine's pauses
    // is one.
    const client = await cluster.client({ retryMs: 10_000, retryMsMax: 10_000 });
    const options = { timeoutMs: patienceMs };
    const writes = Array.from({ length: 600 }, (_, n) => client.set(key(n), bytes(String(n)), options));
    expect((await Promise.all(writes)).every((answer) => E.isRight(answer) && answer.right)).toBe(true);
    const administrator = await cluster.administrator();
    if (second === undefined || third === undefined) throw new Error('three hosts');
    right(await administrator.shard({ lo: key(200), hi: key(400), recipient: second }, patienceMs));
    right(await administrator.shard({ lo: key(400), hi: null, recipient: third }, patienceMs));
    expect(cluster.started.map(({ host }) => host.table.size)).toEqual([200, 200, 200]);
    const reads = await Promise.all(Array.from({ length: 600 }, (_, n) => client.get(key(n), options)));
    expect(reads.map((value) => textOf(right(value) as Uint8Array))).toEqual(reads.map((_, n) => String(n)));
    const statuses = right(await askStatus(cluster.options, patienceMs));
    expect(statuses.map(({ answer }) => answer?.keys)).toEqual([200, 200, 200]);
    // The redirects taught it the way: it asks each owner at once.
    const redirected = cluster.hostAt(0).counters.requestsRedirected;
    await Promise.all(Array.from({ length: 600 }, (_, n) => client.get(key(n), options)));
    expect(cluster.hostAt(0).counters.requestsRedirected).toBe(redirected);
  });

  it('counts each increment once while its range moves back and forth', async () => {
    cluster = await LoopbackCluster.start(2, { delegateKeysMax: 2 });
    const [first, second] = cluster.configuration.hosts;
    if (first === undefined || second === undefined) throw new Error('two hosts');
    const administrator = await cluster.administrator();
    const clients = [await cluster.client(), await cluster.client({ ordered: true })];
    let moving = true;
    const counted = clients.map(async (client) => {
      let acknowledged = 0;
      for (let n = 0; moving; n++) {
        const answers = await Promise.all(
          [0, 1, 2, 3, 4].map((i) => client.increment(key((n + i) % 20), 1, { timeoutMs: patienceMs })),
        );
        for (const answer of answers) right(answer);
        acknowledged += answers.length;
      }
      return acknowledged;
    });
    for (let n = 0; n < 6; n++) {
      const recipient = n % 2 === 0 ? second : first;
      right(await administrator.shard({ lo: key(5), hi: n < 3 ? key(15) : null, recipient }, patienceMs));
    }
    moving = false;
    const acknowledged = (await Promise.all(counted)).reduce((a, b) => a + b, 0);
    const [client] = clients;
    let sum = 0;
    for (let n = 0; n < 20; n++)
      sum += Number(textOf(right((await client?.get(key(n))) ?? E.right(null)) ?? bytes('0')));
    expect(acknowledged).toBeGreaterThan(0);
    expect(sum).toBe(acknowledged);
  });

  it('reports to an administrator why a range is not moved', async () => {
    cluster = await LoopbackCluster.start(2);
    const administrator = await cluster.administrator();
    const [first] = cluster.configuration.hosts;
    if (first === undefined) throw new Error('two hosts');
    const order = { lo: bytes('a'), hi: bytes('b'), recipient: first };
    // Nothing has to be done.
    expect(await administrator.shard(order, patienceMs)).toEqual(E.right({ orders: 0 }));
    const wrong = await administrator.shard({ ...order, lo: bytes('b') }, patienceMs);
    expect(wrong).toMatchObject(E.left({ tag: 'Refused', reason: 'BAD_RANGE' }));
    const nobody = await administrator.shard({ ...order, recipient: administrator.me }, patienceMs);
    expect(nobody).toMatchObject(E.left({ tag: 'Refused', reason: 'UNKNOWN_HOST' }));
    // Its own socket is taken: a second one has nowhere to listen.
    await expect(cluster.administrator()).rejects.toThrow(/no address under "administrators" is available/);
  });

  it('explains to an administrator whose clock went back why its commands are ignored', async () => {
    cluster = await LoopbackCluster.start(2);
    const [, second] = cluster.configuration.hosts;
    if (second === undefined) throw new Error('two hosts');
    const before = await cluster.administrator();
    right(await before.shard({ lo: bytes('a'), hi: bytes('b'), recipient: second }, patienceMs));
    await before.close();
    const clock = vi.spyOn(Date, 'now').mockReturnValue(1_000_000);
    try {
      const administrator = await cluster.administrator();
      const refused = await administrator.shard({ lo: bytes('c'), hi: bytes('d'), recipient: second }, 3000);
      if (E.isRight(refused)) throw new Error('it was obeyed');
      expect(refused.left.tag).toBe('Timeout');
      expect(refused.left.message).toMatch(/clock has gone back since an earlier command/);
      expect(refused.left.message).not.toMatch(/continue|resumes/);
    } finally {
      clock.mockRestore();
    }
  });
});
