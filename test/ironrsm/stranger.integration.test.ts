/** A stranger on the loopback interface, who knows the numbers of sessions and not their tokens. */
import { expect, it } from 'vitest';
import { askAll } from '../../src/client/ask-all.js';
import { openClientSocket } from '../../src/client/session-port.js';
import { KvClient, RsmClient } from '../../src/replication/client/client.js';
import { natMax } from '../../src/spec/nat.js';
import { E } from '../../src/spec/prelude.js';
import { joined, type RsmMessage, rsmCodec } from '../../systems/ironrsm/shared/messages.js';
import { clusterName, LoopbackReplicas } from './loopback-replicas.js';

const requestBytesMax = 1000;
const n = Buffer.from('n');

/** Every kind of message that a client sends, about a session of somebody else. */
const forged = (session: number): readonly RsmMessage[] => {
  const request = { tag: 'request', session, token: 1, seqno: 3, floor: 3, until: natMax, value: joined([n]) } as const;
  return [
    { tag: 'open', token: session, ordered: true, opener: '' },
    { tag: 'statusRequest', nonce: session },
    { tag: 'close', session, token: 1 },
    request,
    { ...request, seqno: natMax, floor: natMax },
    { ...request, seqno: 1000, floor: 1 },
    { ...request, value: new Uint8Array(requestBytesMax + 1) },
  ];
};

it('does not affect other clients, whatever it claims about their sessions', async () => {
  const replicas = await LoopbackReplicas.start(3, { requestBytesMax });
  const options = { cluster: clusterName, replicas: replicas.configuration.replicas };
  const client = await RsmClient.open(options);
  const stranger = await openClientSocket('ironrsm', rsmCodec, { cluster: clusterName });
  if (E.isLeft(client) || E.isLeft(stranger)) throw new Error('no socket');
  const victim = new KvClient(client.right);
  expect([await victim.incr(n), await victim.incr(n)]).toEqual([E.right(1), E.right(2)]);
  for (const replica of options.replicas) {
    for (const message of [0, 1, 2, 3].flatMap(forged)) stranger.right.send(replica, rsmCodec.encode(message));
  }
  // What was sent before this question has arrived when it is answered.
  const nonce = natMax;
  const answers = await askAll(stranger.right, rsmCodec, {
    targets: options.replicas,
    message: { tag: 'statusRequest', nonce },
    answerIn: (message) => (message.tag === 'status' && message.nonce === nonce ? message : undefined),
    timeoutMs: 10_000,
  });
  expect(answers.size).toBe(3);
  const counts = [await victim.incr(n), await victim.incr(n), await victim.incr(n)];
  expect(counts).toEqual([3, 4, 5].map((count) => E.right(count)));
  expect(replicas.violations).toEqual([]);
  await client.right.close();
  await stranger.right.close();
  await replicas.stop();
});
