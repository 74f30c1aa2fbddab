/** How the sessions of a client end, and what becomes of what it asked for (README.md, "What clients add"). */
import { describe, expect, it } from 'vitest';
import { joined, type Message, parted } from '../../systems/ironrsm/shared/messages.js';
import { ModelRun } from './client-model.js';
import {
  clientWith,
  ended,
  first,
  noRoom,
  openClient,
  opened,
  refused,
  replicas,
  reply,
  second,
  value,
} from './lone-client.js';

type Sent = ReturnType<typeof clientWith>['sent'];

/** The operations of each request in the last send, as text, with session and seqno. */
const lastRequests = (sent: Sent): readonly (readonly [session: number, seqno: number, ...operations: string[]])[] =>
  (sent.at(-1)?.messages ?? []).flatMap((m) =>
    m.tag === 'request' ? [[m.session, m.seqno, ...parted(m.value).map((part) => Buffer.from(part).toString())]] : [],
  );

/** A client with an outstanding request for each of `texts`, seqnos 1, 2, ..., in session 9. */
const asking = (texts: readonly string[], options = {}) => {
  const client = clientWith(options);
  for (const text of texts) client.core.request(0, Buffer.from(text), 5000);
  client.core.onPacket(second, opened(), 0);
  return client;
};

describe('a client whose session ended', () => {
  it.each([false, true])(
    'retries requests above the highest executed seqno in the next session, in order (ordered: %s)',
    (ordered) => {
      const { core, sent, outcomes } = asking(['a', 'b', 'c', 'd', 'e', 'f'], { ordered });
      core.onPacket(second, reply(1), 1);
      expect(lastRequests(sent)).toEqual([[9, 5, 'e']]);
      core.onPacket(second, ended(2), 5);
      expect(outcomes.slice(1)).toMatchObject([[2, { error: { tag: 'SessionExpired', known: 'unknown' } }]]);
      expect(sent.at(-1)?.messages).toEqual([{ tag: 'open', token: 41, ordered, opener: '' }]);
      core.onPacket(second, opened(41, 12), 6);
      // What had waited for a place comes after what was asked for before it.
      expect(lastRequests(sent)).toEqual([
        [12, 1, 'c'],
        [12, 2, 'd'],
        [12, 3, 'e'],
        [12, 4, 'f'],
      ]);
      for (const seqno of [1, 2, 3, 4]) core.onPacket(second, reply(seqno, 12), 7);
      expect(outcomes.slice(2)).toMatchObject([3, 4, 5, 6].map((id) => [id, { tag: 'reply' }]));
      expect(core.busy).toBe(false);
    },
  );

  it.each([
    ['the highest executed seqno is no longer known', null, [1, 2]],
    ['all outstanding requests were executed', 2, [1, 2]],
    ['some outstanding requests were executed', 1, [1]],
    ['no request was executed', 0, []],
  ])('reports an unknown outcome only for requests that may have been executed: %s', (_, high, lost) => {
    const { core, outcomes } = asking(['a', 'b']);
    core.onPacket(first, ended(high), 5);
    expect(outcomes).toMatchObject(lost.map((id) => [id, { error: { tag: 'SessionExpired', known: 'unknown' } }]));
    expect(core.busy).toBe(lost.length < 2);
  });

  it('retries only the operations that have not timed out, each until its own deadline', () => {
    const { core, sent, outcomes } = clientWith({ requestBytesMax: 1000 });
    for (const [text, timeoutMs] of [
      ['a', 5000],
      ['b', 50],
      ['c', 300],
    ] as const)
      core.request(0, Buffer.from(text), timeoutMs);
    core.onPacket(second, opened(), 0);
    core.onTime(50);
    core.onPacket(second, ended(0), 60);
    core.onPacket(second, opened(41, 12), 70);
    expect(lastRequests(sent)).toEqual([[12, 1, 'a', 'c']]);
    core.onTime(300);
    core.onPacket(second, reply(1, 12, joined(['1', '2'].map((text) => Buffer.from(text)))), 310);
    expect(outcomes).toMatchObject([
      [2, { error: { tag: 'Timeout', timeoutMs: 50 } }],
      [3, { error: { tag: 'Timeout', timeoutMs: 300 } }],
      [1, { tag: 'reply' }],
    ]);
  });

  it('transparently has each request executed once if the session ended while it was idle', () => {
    const run = new ModelRun(3, { loss: 0.2, duplicates: 0.2, delayMsMax: 40 }, { ordered: true });
    const texts: string[] = [];
    for (let round = 0; round < 30; round++) {
      for (let i = 0; i < 3; i++) {
        texts.push(`${round}.${i}`);
        run.request(texts.at(-1) as string, 60_000);
      }
      run.run(run.nowMs + 60_000);
      run.service.end(true);
    }
    expect([...run.outcomes.values()].filter(({ tag }) => tag !== 'reply')).toEqual([]);
    expect(run.service.executed.map((e) => e.value)).toEqual(texts);
    expect(new Set(run.service.executed.map((e) => e.session)).size).toBe(30);
  });
});

describe('a client that finds the session table full', () => {
  it('retries with the same token and backoff, and continues once there is capacity', () => {
    const { core, sent, outcomes } = clientWith({ retryMs: 100, retryMsMax: 400 });
    core.request(0, value, 60_000);
    let now = 0;
    const pauses: number[] = [];
    for (let i = 0; i < 8; i++) {
      const [before, from] = [sent.length, now];
      core.onPacket(second, noRoom(), now);
      // It arrives twice, which makes no difference.
      core.onPacket(second, noRoom(), now);
      for (; sent.length === before; core.onTime(now)) now = Math.max(now, core.wakeAtMs);
      pauses.push(now - from);
      expect(sent).toHaveLength(before + 1);
      expect(sent.at(-1)?.messages).toEqual([{ tag: 'open', token: 40, ordered: false, opener: '' }]);
    }
    expect(pauses).toEqual([100, 200, 400, 800, 1600, 3200, 3200, 3200]);
    core.onPacket(second, opened(), now);
    core.onPacket(second, reply(1), now);
    expect(outcomes).toMatchObject([[1, { tag: 'reply' }]]);
  });

  it('reports the full table at the deadline of queued requests, which are not executed', () => {
    const { core, sent, outcomes } = clientWith();
    core.request(0, value, 50);
    core.onPacket(second, noRoom(39), 5);
    core.onPacket(second, noRoom(), 10);
    core.request(20, value, 5000);
    core.onTime(49);
    expect(outcomes).toEqual([]);
    core.onTime(50);
    expect(outcomes).toMatchObject([[1, { error: { tag: 'NoRoom', known: 'not executed' } }]]);
    expect(JSON.stringify(outcomes)).toContain('NO_ROOM: for 50 ms the cluster had no room for another session');
    core.onTime(core.wakeAtMs);
    core.onPacket(second, opened(), 120);
    expect(lastRequests(sent)).toEqual([[9, 1, 'value']]);
  });

  it('does not report a full table after a reply to another client, or after no reply', () => {
    const { core, outcomes } = clientWith();
    core.request(0, value, 50);
    core.onPacket(second, noRoom(39), 5);
    core.onTime(50);
    expect(outcomes).toMatchObject([[1, { error: { tag: 'Timeout', known: 'not executed' } }]]);
  });
});

describe('a client', () => {
  const closes = (sent: Sent): readonly Message<'close'>[] =>
    sent.flatMap(({ messages }) => messages.flatMap((m) => (m.tag === 'close' ? [m] : [])));

  it('closes its session once when it is closed, with the token that proves ownership', () => {
    const { core, sent } = openClient(2);
    core.onPacket(second, reply(1), 1);
    expect(closes(sent)).toEqual([]);
    core.close();
    core.close();
    expect(sent.at(-1)?.targets).toEqual([second]);
    expect(closes(sent)).toEqual([{ tag: 'close', session: 9, token: 40 }]);
  });

  it('sends the close to all replicas if it knows no leader, and to none if it has no session', () => {
    const open = openClient(1);
    open.core.onTime(100);
    open.core.close();
    expect(open.sent.at(-1)).toMatchObject({ targets: replicas, messages: [{ tag: 'close' }] });
    const waiting = clientWith();
    waiting.core.request(0, value, 5000);
    waiting.core.close();
    const expired = openClient(1);
    expired.core.onPacket(second, ended(), 1);
    expired.core.close();
    expect([...closes(waiting.sent), ...closes(expired.sent)]).toEqual([]);
  });

  it('learns that a request whose reply was evicted was executed, and continues', () => {
    const { core, outcomes } = openClient(2);
    core.onPacket(second, refused(1, 'REPLY_GONE'), 1);
    core.onPacket(second, reply(2), 1);
    expect(outcomes).toMatchObject([
      [1, { error: { tag: 'ReplyGone', known: 'executed' } }],
      [2, { tag: 'reply' }],
    ]);
    expect(JSON.stringify(outcomes[0])).toContain('REPLY_GONE: the request was executed exactly once');
    expect(core.session).toEqual({ id: 9, floor: 3, next: 3 });
  });
});
