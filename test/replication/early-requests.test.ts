/** The order in which a replica's inbox takes the requests of a session. */
import { expect, test } from 'vitest';
import { earlyLimits } from '../../src/network/early-requests.js';
import { Inbox } from '../../src/network/inbox.js';
import { requestResequencer } from '../../src/replication/request-order.js';
import type { Message, ServiceMessage } from '../../src/replication/shared/messages.js';
import { endPoint } from '../../src/spec/endpoint.js';
import { kvResequencer } from '../../systems/ironkv/request-order.js';

const address = endPoint('127.0.0.1:1');

/** Session 0 is unordered. `arrive` returns the seqnos that reach the host. */
const replica = () => {
  const executed = { token: 7, high: 0 };
  const inbox = new Inbox<ServiceMessage>(4096);
  inbox.resequence = requestResequencer((id) => ({ ...executed, ordered: id > 0 }));
  const arrive = (seqnos: readonly number[], fields: Partial<Message<'request'>> = {}): readonly unknown[] => {
    for (const seqno of seqnos) {
      const usual = { session: 1, token: 7, floor: 1, until: 0, value: new Uint8Array(1) };
      const message = { tag: 'request', seqno, ...usual, ...fields } as const;
      inbox.push({ packet: { source: address, target: address, message }, bytes: message.value });
    }
    const taken = Array.from({ length: inbox.size }, () => inbox.shift()?.packet.message);
    return taken.map((message) => message?.tag === 'request' && message.seqno);
  };
  return { executed, arrive };
};

test('early requests wait for their predecessor, and other sessions do not', () => {
  const { arrive } = replica();
  expect(arrive([1, 4, 3, 6])).toEqual([1]);
  expect([arrive([1], { session: 2 }), arrive([3, 2], { session: 0 })]).toEqual([[1], [3, 2]]);
  expect([arrive([2]), arrive([5])]).toEqual([
    [2, 3, 4],
    [5, 6],
  ]);
});

test('a retry passes although its predecessor never arrives', () => {
  const { arrive } = replica();
  expect([arrive([2]), arrive([2])]).toEqual([[], [2]]);
});

test('nothing waits for a request that was abandoned, or executed under another leader', () => {
  const { executed, arrive } = replica();
  expect([arrive([2]), arrive([3], { floor: 2 })]).toEqual([[], [2, 3]]);
  executed.high = 9;
  expect(arrive([10])).toEqual([10]);
});

test('a request with a wrong token does not affect the session', () => {
  const { arrive } = replica();
  expect([arrive([9], { token: 8, floor: 9 }), arrive([2, 1])]).toEqual([[9], [1, 2]]);
});

test.each([
  [earlyLimits.requests, 1],
  [2, earlyLimits.bytes / 2],
])('at most %d early requests of %d bytes are held', (count, bytes) => {
  const { arrive } = replica();
  arrive(
    Array.from({ length: count + 1 }, (_, i) => i + 2),
    { value: new Uint8Array(bytes) },
  );
  expect([arrive([1]).length, arrive([2]).length]).toEqual([1, count + 1]);
});

test.each([
  [true, [0, 1, 2]],
  [false, [2, 1, 0]],
])('if ordered is %s, IronKV takes reversed requests as %j', (ordered, seqnos) => {
  const inbox = new Inbox<{ readonly tag: string; readonly seqno: number }>(8);
  inbox.resequence = kvResequencer();
  for (const seqno of [2, 1, 0]) {
    const message = { tag: 'request', session: { number: 1, nonce: 2 }, seqno, floor: 0, ordered };
    inbox.push({ packet: { source: address, target: address, message }, bytes: new Uint8Array() });
  }
  expect(seqnos.map(() => inbox.shift()?.packet.message.seqno)).toEqual(seqnos);
});
