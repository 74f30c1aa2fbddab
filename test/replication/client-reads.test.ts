/** A client whose reads need not go through the log (README.md, "Reads"). */
import { describe, expect, it } from 'vitest';
import { joined, type Message, parted, type RsmMessage } from '../../systems/ironrsm/shared/messages.js';
import { clientWith, first, opened, redirect, replicas, reply, second, third } from './lone-client.js';

const bytes = (text: string): Uint8Array => new Uint8Array(Buffer.from(text));
const reading = (text: string) => ({ reads: bytes(text) });
const shared = { requestBytesMax: 1 << 20 };

const answer = (number: number, ...replies: readonly string[]): Message<'answer'> => ({
  ...{ tag: 'answer', reader: 40, number, value: joined(replies.map(bytes)) },
});
const notRead = (number: number): Message<'answer'> => ({ tag: 'answer', reader: 40, number, value: null });

const inWords = (m: RsmMessage): string =>
  'value' in m && m.value !== null
    ? `${m.tag} ${parted(m.value).map((operation) => Buffer.from(operation).toString())}`
    : m.tag;

type Client = ReturnType<typeof clientWith>;
const lastOf = ({ sent }: Client): string[] => (sent.at(-1)?.messages ?? []).map(inWords);
const allOf = ({ sent }: Client): string[] => sent.flatMap(({ messages }) => messages.map(inWords));

const outcome = (id: number, text: string) => [id, { tag: 'reply', value: bytes(text) }];

describe('a client that reads', () => {
  it('needs no session, and then uses the replica that answered first', () => {
    const client = clientWith();
    client.core.request(0, reading('a'), 5000);
    expect(client.sent).toEqual([
      { targets: replicas, messages: [{ tag: 'read', reader: 40, number: 0, value: joined([bytes('a')]) }] },
    ]);
    client.core.onPacket(second, answer(0, '1'), 1);
    expect(client.outcomes).toEqual([outcome(1, '1')]);
    client.core.request(2, reading('b'), 5000);
    expect(client.sent.at(-1)?.targets).toEqual([second]);
    expect(client.core.session).toBeUndefined();
  });

  it('ignores replies for another reader, replies from unknown senders, and duplicates', () => {
    const client = clientWith();
    client.core.request(0, reading('a'), 5000);
    client.core.onPacket(second, { ...answer(0, '1'), reader: 41 }, 1);
    client.core.onPacket(second, answer(1, '1'), 1);
    expect(client.outcomes).toEqual([]);
    for (const text of ['2', '3']) client.core.onPacket(second, answer(0, text), 1);
    expect(client.outcomes).toEqual([outcome(1, '2')]);
  });

  it('follows a redirect', () => {
    const client = clientWith();
    client.core.request(0, reading('a'), 5000);
    client.core.onPacket(second, answer(0, '1'), 1);
    client.core.request(2, reading('b'), 5000);
    client.core.onPacket(second, redirect(1, 2), 3);
    expect([client.sent.at(-1)?.targets, lastOf(client)]).toEqual([[third], ['read b']]);
  });

  it('sends a read through the log if the leader requires it, and to all replicas if it is not answered in time', () => {
    const client = clientWith();
    client.core.request(0, reading('a'), 5000);
    client.core.onPacket(second, notRead(0), 1);
    expect(lastOf(client)).toEqual(['open']);
    client.core.onPacket(second, opened(41), 2);
    expect(lastOf(client)).toEqual(['request a']);
    client.core.onPacket(second, reply(1), 3);
    client.core.request(4, reading('b'), 5000);
    client.core.onTime(200);
    expect([client.sent.at(-1)?.targets, lastOf(client)]).toEqual([replicas, ['request b']]);
    client.core.onPacket(second, answer(1, 'late'), 201);
    expect(client.outcomes).toHaveLength(1);
  });

  it('abandons a read at its deadline, and all reads when it is closed', () => {
    const client = clientWith({ retryMs: 1000, retryMsMax: 1000 });
    client.core.request(0, reading('a'), 50);
    client.core.request(0, reading('b'), 5000);
    expect(client.core.wakeAtMs).toBe(50);
    client.core.onTime(50);
    expect(client.outcomes).toMatchObject([[1, { tag: 'failed', error: { tag: 'Timeout' } }]]);
    client.core.close();
    expect(client.outcomes[1]).toMatchObject([2, { tag: 'failed', error: { tag: 'Closed' } }]);
  });

  it('lets reads at the head of the queue bypass the log in an unordered session', () => {
    const defers = { count: 0 };
    const client = clientWith(shared, defers);
    for (const asked of [reading('a'), reading('b'), bytes('c'), reading('d')]) client.core.request(0, asked, 5000);
    client.core.flush(0);
    client.core.onPacket(first, opened(41), 1);
    client.core.flush(1);
    expect(allOf(client)).toEqual(['read a,b', 'open', 'request c,d']);
  });
});

describe('a client with an ordered session', () => {
  const ordered = () => clientWith({ ...shared, ordered: true }, { count: 0 });

  it('sends one read at a time, and no request meanwhile', () => {
    const client = ordered();
    client.core.request(0, reading('a'), 5000);
    client.core.flush(0);
    for (const asked of [reading('b'), bytes('c')]) client.core.request(1, asked, 5000);
    client.core.flush(1);
    expect(allOf(client)).toEqual(['read a']);
    client.core.onPacket(second, answer(0, '1'), 2);
    client.core.flush(2);
    client.core.onPacket(second, opened(41), 3);
    client.core.flush(3);
    expect(allOf(client)).toEqual(['read a', 'open', 'request b,c']);
  });

  it('sends reads through the log while requests are in flight', () => {
    const client = ordered();
    client.core.request(0, bytes('a'), 5000);
    client.core.flush(0);
    client.core.onPacket(second, opened(), 1);
    client.core.flush(1);
    client.core.request(2, reading('b'), 5000);
    client.core.flush(2);
    expect(allOf(client)).toEqual(['open', 'request a', 'request b']);
  });
});
