import { describe, expect, it } from 'vitest';
import { ClientCore, KvClient, type Requester } from '../../src/replication/client/client.js';
import { kv, valueBytesMax } from '../../src/replication/shared/applications/kv.js';
import { endPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';
import type { RsmMessage } from '../../systems/ironrsm/shared/messages.js';

import {
  alone,
  clientWith,
  ended,
  first,
  openClient,
  opened,
  redirect,
  refused,
  replicas,
  reply,
  second,
  third,
  value,
} from './lone-client.js';

describe('a client', () => {
  it('opens a session with its first request, broadcasts until a replica answers, and then uses that replica', () => {
    const { core, sent, outcomes } = clientWith();
    expect(core.session).toBeUndefined();
    expect(core.request(0, value, 5000)).toBe(1);
    expect(sent).toEqual([{ targets: replicas, messages: [{ tag: 'open', token: 40, ordered: false, opener: '' }] }]);
    core.onPacket(second, opened(), 5);
    expect(sent[1]).toEqual({
      targets: [second],
      messages: [
        { tag: 'request', session: 9, token: 40, seqno: 1, floor: 1, until: expect.any(Number), value: alone },
      ],
    });
    core.onPacket(second, reply(1), 10);
    expect(outcomes).toEqual([[1, { tag: 'reply', value: new Uint8Array(value) }]]);
    core.request(10, value, 5000);
    expect(sent[2]?.messages).toEqual([
      { tag: 'request', session: 9, token: 40, seqno: 2, floor: 2, until: expect.any(Number), value: alone },
    ]);
    expect(core.session).toEqual({ id: 9, floor: 2, next: 3 });
  });

  it('retries an open with the same token, even for later requests, and accepts the session once', () => {
    const { core, sent, outcomes } = clientWith();
    core.request(0, value, 300);
    core.onTime(100);
    expect(sent[1]).toEqual({ targets: replicas, messages: [{ tag: 'open', token: 40, ordered: false, opener: '' }] });
    core.onTime(300);
    expect(outcomes).toMatchObject([[1, { tag: 'failed', error: { tag: 'Timeout', known: 'not executed' } }]]);
    expect(core.wakeAtMs).toBe(Infinity);
    core.request(400, value, 300);
    expect(sent.at(-1)?.messages).toEqual([{ tag: 'open', token: 40, ordered: false, opener: '' }]);
    core.onPacket(first, opened(41), 410);
    expect(core.session).toBeUndefined();
    core.onPacket(first, opened(40), 410);
    expect(core.session?.id).toBe(9);
    core.onPacket(first, opened(40, 10), 420);
    expect(core.session?.id).toBe(9);
  });

  it('keeps a session that arrives when no request waits for it any more', () => {
    const { core, sent } = clientWith();
    core.request(0, value, 300);
    core.onTime(300);
    core.onPacket(first, opened(), 310);
    core.request(400, value, 300);
    expect(sent.at(-1)?.messages).toMatchObject([{ tag: 'request', session: 9, token: 40, seqno: 1 }]);
  });

  it('keeps at most a window outstanding, which begins at its floor, and sends the rest in turn', () => {
    const { core, sent, lastSeqnos } = openClient(6);
    expect(lastSeqnos()).toEqual([1, 2, 3, 4]);
    core.onPacket(second, reply(2), 1);
    expect(sent).toHaveLength(2);
    core.onPacket(second, reply(1), 1);
    expect(sent[2]?.messages).toMatchObject([
      { seqno: 5, floor: 3 },
      { seqno: 6, floor: 3 },
    ]);
  });

  it('retries at all replicas if the leader does not answer, in one bundle, with backoff and the same seqnos', () => {
    const { core, sent } = openClient(3);
    const times: number[] = [];
    for (let i = 0; i < 6; i++) {
      times.push(core.wakeAtMs);
      core.onTime(core.wakeAtMs);
    }
    expect(times).toEqual([100, 250, 475, 813, 1213, 1613]);
    for (const { targets, messages } of sent.slice(2)) {
      expect(targets).toEqual(replicas);
      expect(messages).toMatchObject([{ seqno: 1 }, { seqno: 2 }, { seqno: 3 }]);
    }
    expect(sent).toHaveLength(8);
  });

  it('retries only overdue requests, but all requests in order in an ordered session', () => {
    for (const ordered of [false, true]) {
      const { core, lastSeqnos } = openClient(2, { ordered });
      core.request(50, value, 5000);
      core.onPacket(second, reply(1), 60);
      core.onTime(100);
      expect(lastSeqnos()).toEqual(ordered ? [2, 3] : [2]);
    }
  });

  it('adapts its retry interval as latency rises and falls', () => {
    const { core, sent, lastSeqnos } = openClient(1, { retryMsMax: 1000 });
    let now = 0;
    core.onPacket(second, reply(1), now);
    const answerAfter = (ms: number): void => {
      core.request(now, value, 5000);
      now += ms;
      core.onPacket(second, reply(lastSeqnos()[0] ?? 0), now);
    };
    /** How long a request waits before all are asked. */
    const firstWait = (): number => {
      const from = now;
      core.request(now, value, 5000);
      for (const before = sent.length; sent.length === before; core.onTime(now)) now = Math.max(now, core.wakeAtMs);
      const waited = now - from;
      core.onPacket(second, reply(lastSeqnos()[0] ?? 0), now);
      return waited;
    };
    expect(firstWait()).toBe(100);
    for (let i = 0; i < 60; i++) answerAfter(90);
    expect(firstWait()).toBeGreaterThan(170);
    for (let i = 0; i < 60; i++) answerAfter(1);
    expect(firstWait()).toBe(100);
  });

  it('adds jitter to its retries', () => {
    const wake = (random: number): number => {
      const { core } = clientWith({ random: () => random });
      core.request(0, value, 5000);
      return core.wakeAtMs;
    };
    expect([wake(0), wake(1)]).toEqual([75, 125]);
  });

  it('reports an unknown outcome at its deadline, and lets its floor pass it', () => {
    const { core, outcomes } = openClient(1);
    core.request(0, value, 250);
    core.onPacket(second, reply(1), 10);
    core.onTime(249);
    expect(core.busy).toBe(true);
    core.onTime(250);
    expect(outcomes[1]).toMatchObject([2, { error: { tag: 'Timeout', timeoutMs: 250, known: 'unknown' } }]);
    expect(core.session).toEqual({ id: 9, floor: 3, next: 3 });
    core.onPacket(second, reply(2), 260);
    expect(outcomes).toHaveLength(2);
  });

  it('reports an abandoned request with its next retry, so that an ordered session continues', () => {
    const { core, sent, outcomes } = clientWith({ ordered: true });
    core.request(0, value, 50);
    core.request(0, value, 5000);
    core.onPacket(second, opened(), 0);
    expect(sent.at(-1)?.messages).toMatchObject([
      { seqno: 1, floor: 1 },
      { seqno: 2, floor: 1 },
    ]);
    core.onTime(50);
    expect(outcomes).toMatchObject([[1, { error: { tag: 'Timeout', known: 'unknown' } }]]);
    core.onTime(100);
    expect(sent.at(-1)?.messages).toMatchObject([{ seqno: 2, floor: 2 }]);
  });

  it('follows a redirect to a higher view once, and resends nothing that the new leader was already sent', () => {
    const { core, sent, lastSeqnos } = openClient(2);
    core.onPacket(second, redirect(3, 2), 5);
    expect(sent.at(-1)?.targets).toEqual([third]);
    expect(lastSeqnos()).toEqual([1, 2]);
    core.onPacket(second, redirect(3, 2), 5);
    core.onPacket(third, redirect(2, 1), 6);
    expect(sent).toHaveLength(3);
    core.request(7, value, 5000);
    expect(sent.at(-1)?.targets).toEqual([third]);
    core.onTime(100);
    expect(sent.at(-1)?.targets).toEqual(replicas);
    // It was silent: to the same view nobody sends the client back.
    core.onPacket(first, redirect(3, 2), 110);
    core.request(120, value, 5000);
    expect(sent.at(-1)?.targets).toEqual(replicas);
    core.onPacket(first, redirect(4, 0), 130);
    core.onPacket(first, redirect(4, 7), 130);
    expect(sent).toHaveLength(7);
    expect(sent.at(-1)?.targets).toEqual([first]);
    expect(lastSeqnos()).toEqual([3]);
  });

  it('stays with a responsive leader, even if other replicas answer', () => {
    const { core, sent } = openClient(2);
    core.onPacket(third, reply(1), 1);
    core.request(2, value, 5000);
    expect(sent.at(-1)?.targets).toEqual([second]);
  });

  it('follows a redirect from its presumed leader', () => {
    const { core, sent } = openClient(0);
    core.request(0, value, 5000);
    core.onPacket(first, redirect(1, 1), 1);
    core.onPacket(second, opened(), 2);
    core.onTime(150);
    // A replica that does not lead answers a retry from what it keeps.
    core.onPacket(third, reply(1), 160);
    core.request(160, value, 5000);
    expect(sent.at(-1)?.targets).toEqual([third]);
    core.onPacket(third, redirect(1, 1), 161);
    expect(sent.at(-1)).toMatchObject({ targets: [second], messages: [{ seqno: 2 }] });
  });

  it('ignores unknown senders, other sessions, settled requests, and other message kinds', () => {
    const { core, sent, outcomes } = openClient(1);
    const stranger = endPoint('127.0.0.1:9');
    for (const message of [reply(1), refused(1, 'SEQNO_REUSED'), ended(), redirect(9, 0)])
      core.onPacket(stranger, message, 1);
    core.onPacket(first, reply(1, 8), 1);
    core.onPacket(first, refused(1, 'SEQNO_REUSED', 8), 1);
    core.onPacket(first, ended(null, 8), 1);
    for (const seqno of [0, 2, 5, 2 ** 53 - 1]) core.onPacket(first, reply(seqno), 1);
    core.onPacket(first, { tag: 'catchUpRequest', opn: 1 }, 1);
    expect([sent.length, outcomes.length]).toEqual([2, 0]);
    core.onPacket(first, reply(1), 1);
    core.onPacket(first, reply(1), 1);
    expect(outcomes).toHaveLength(1);
  });

  it('reports why a request was refused, and continues', () => {
    const { core, outcomes } = openClient(3);
    core.onPacket(second, refused(1, 'REQUEST_TOO_LARGE'), 1);
    core.onPacket(second, refused(2, 'SEQNO_REUSED'), 1);
    core.onPacket(second, reply(3), 1);
    expect(outcomes).toMatchObject([
      [1, { error: { tag: 'TooLarge', known: 'not executed' } }],
      [2, { error: { tag: 'SeqnoReused', known: 'not executed' } }],
      [3, { tag: 'reply' }],
    ]);
    for (const [i, name] of ['REQUEST_TOO_LARGE', 'SEQNO_REUSED'].entries()) {
      expect(JSON.stringify(outcomes[i])).toContain(name);
    }
    expect(core.session?.id).toBe(9);
  });

  it('fails outstanding requests as unknown if its session ended at an unknown seqno, and sends queued ones in a new session', () => {
    const { core, sent, outcomes } = openClient(5);
    core.onPacket(first, ended(), 5);
    expect(outcomes).toMatchObject(
      [1, 2, 3, 4].map((id) => [id, { error: { tag: 'SessionExpired', known: 'unknown' } }]),
    );
    expect(sent.at(-1)).toEqual({
      targets: [second],
      messages: [{ tag: 'open', token: 41, ordered: false, opener: '' }],
    });
    core.onPacket(first, ended(), 5);
    core.onPacket(second, opened(41, 12), 6);
    expect(sent.at(-1)?.messages).toMatchObject([{ session: 12, seqno: 1, floor: 1 }]);
    core.onPacket(second, reply(1, 9), 7);
    expect(core.busy).toBe(true);
    core.onPacket(second, reply(1, 12), 7);
    expect(outcomes.at(-1)).toMatchObject([5, { tag: 'reply' }]);
  });

  it('accepts new requests from within its outcome callback', () => {
    const sent: RsmMessage[] = [];
    let left = 100;
    const core: ClientCore = new ClientCore(
      { replicas, ordered: false, window: 2, retryMs: 100, retryMsMax: 400, random: () => 0.5, token: () => 40 },
      {
        send: (_, message) => sent.push(message) > 0,
        settled: () => {
          if (left-- > 0) core.request(0, value, 5000);
        },
      },
    );
    core.request(0, value, 5000);
    core.onPacket(first, opened(), 0);
    for (let seqno = 1; seqno <= 50; seqno++) core.onPacket(first, reply(seqno), 0);
    core.onPacket(first, ended(), 0);
    core.onPacket(first, opened(40, 10), 0);
    core.onTime(5000);
    expect(core.busy).toBe(true);
    expect(sent.filter((m) => m.tag === 'request')).toHaveLength(53);
  });

  it('fails pending requests when it is closed, and reports whether they may have executed', () => {
    const { core, outcomes } = openClient(5);
    core.close();
    core.close();
    expect(outcomes.map(([, outcome]) => outcome.tag === 'failed' && outcome.error.known)).toEqual([
      ...['unknown', 'unknown', 'unknown', 'unknown', 'not executed'],
    ]);
    expect(core.busy).toBe(false);
    expect(() => clientWith({ window: 0 })).toThrow('at least 1');
  });
});

/** A service in this process: the key-value application itself. */
const localService = (): Requester => {
  let state = kv.initial;
  return {
    request: async (request) => {
      const applied = kv.apply(state, request, 0);
      state = applied.state;
      return E.right(applied.reply);
    },
  };
};

describe('the key-value client', () => {
  it('supports every operation', async () => {
    const client = new KvClient(localService());
    const key = Buffer.from('k');
    expect(await client.get(key)).toEqual(E.right(null));
    expect(await client.set(key, Buffer.from('1'))).toEqual(E.right(undefined));
    expect(await client.incr(key)).toEqual(E.right(2));
    expect(await client.cas(key, Buffer.from('1'), Buffer.from('x'))).toEqual(E.right(false));
    expect(await client.cas(key, Buffer.from('2'), Buffer.from('x'))).toEqual(E.right(true));
    expect(await client.incr(key)).toMatchObject(E.left({ tag: 'Application', error: 'NOT_AN_INTEGER' }));
    expect(await client.del(key)).toEqual(E.right(true));
    expect(await client.cas(key, null, Buffer.from('y'))).toEqual(E.right(true));
    expect(await client.setIf(key, Buffer.from('z'), 'absent')).toEqual(E.right(false));
    expect(await client.append(key, Buffer.from('zz'))).toEqual(E.right(3));
    expect(await client.length(key)).toEqual(E.right(3));
    expect(await client.swap(key, Buffer.from('7'))).toEqual(E.right(new Uint8Array(Buffer.from('yzz'))));
    expect(await client.add(key, -9)).toEqual(E.right(-2));
    expect(await client.size()).toEqual(E.right(1));
    expect(
      await client.all([
        { tag: 'delete', key },
        { tag: 'length', key },
      ]),
    ).toEqual(
      E.right([
        { tag: 'done', done: true },
        { tag: 'length', length: null },
      ]),
    );
    expect(await client.append(key, new Uint8Array(valueBytesMax))).toEqual(E.right(valueBytesMax));
    expect(await client.append(key, new Uint8Array(1))).toMatchObject(E.left({ error: 'VALUE_TOO_LARGE' }));
    const reads = Array.from({ length: 9 }, () => ({ tag: 'get', key }) as const);
    expect(await client.all(reads)).toMatchObject(E.left({ error: 'REPLY_TOO_LARGE' }));
  });

  it('refuses a transaction locally if one command exceeds its limit', async () => {
    const client = new KvClient({ request: () => Promise.reject(new Error('was asked')) });
    const key = new Uint8Array(1);
    const long = { tag: 'set', key, value: new Uint8Array(valueBytesMax + 1), when: 'always' } as const;
    expect(await client.all([{ tag: 'get', key }, long])).toMatchObject(E.left({ tag: 'ValueTooLarge' }));
    const many = Array.from({ length: 65_537 }, () => ({ tag: 'get', key }) as const);
    expect(await client.all(many)).toMatchObject(E.left({ tag: 'TooLarge' }));
  });

  it('refuses an oversized key or value locally, with a specific error', async () => {
    const client = new KvClient({ request: () => Promise.reject(new Error('was asked')) });
    const [key, large] = [new Uint8Array(1), new Uint8Array(5_000_000)];
    const tooLong = E.left({ tag: 'KeyTooLong', message: expect.stringMatching(/^KEY_TOO_LONG: the key has 5000000/) });
    for (const answer of [client.get(large), client.set(large, large), client.all([{ tag: 'delete', key: large }])])
      expect(await answer).toMatchObject(tooLong);
    const tooLarge = E.left({
      tag: 'ValueTooLarge',
      message: expect.stringMatching(/^VALUE_TOO_LARGE: the value has 5/),
    });
    for (const answer of [client.set(key, large), client.cas(key, large, key), client.append(key, large)])
      expect(await answer).toMatchObject(tooLarge);
  });

  it('takes strings for keys and values', async () => {
    const client = new KvClient(localService());
    expect(await client.cas('é', null, '1')).toEqual(E.right(true));
    expect(await client.swap('é', '2')).toEqual(E.right(new TextEncoder().encode('1')));
    expect(await client.incr(Buffer.from('é'))).toEqual(E.right(3));
    expect(await client.keys('é')).toEqual(E.right([new TextEncoder().encode('é')]));
  });

  it('refuses an invalid command locally, with a specific error', async () => {
    const client = new KvClient({ request: () => Promise.reject(new Error('was asked')) });
    const key = new Uint8Array(1);
    const wrong = [
      ...[0.5, 2 ** 53, Number.NaN, Infinity].map((by) => client.add(key, by)),
      client.all([
        { tag: 'get', key },
        { tag: 'increment', key, by: 0.5 },
      ]),
      client.set(key, 1 as unknown as Uint8Array),
      client.get('\ud800'),
      client.setIf(key, key, 'sometimes' as 'absent'),
    ];
    for (const answer of await Promise.all(wrong)) {
      expect(answer).toMatchObject(E.left({ tag: 'BadArgument', known: 'not executed' }));
    }
    expect(await new KvClient(localService()).add(key, -0)).toEqual(E.right(0));
  });

  it('reports a reply that does not belong to its application', async () => {
    // The counter's reply.
    const client = new KvClient({ request: async () => E.right(new Uint8Array(8)) });
    expect(await client.get(new Uint8Array(1))).toMatchObject(E.left({ error: 'UNREADABLE_REPLY' }));
  });
});
