/** The client of a system without sessions on a real socket. */
import { afterEach, describe, expect, it } from 'vitest';
import { AskingClient } from '../../src/client/asking-client.js';
import { openClientSocket } from '../../src/client/session-port.js';
import { codecOf, schema, type TypeOf } from '../../src/index.js';
import { type EndPoint, endPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';

const echoSchema = schema((S) =>
  S.sum('tag')({
    ask: S.struct({ tag: S.literal('ask'), seqno: S.nat, number: S.nat }),
    tell: S.struct({ tag: S.literal('tell'), seqno: S.nat, number: S.nat }),
  }),
);
type Echo = TypeOf<typeof echoSchema>;
const codec = codecOf(echoSchema);

const ended: (() => Promise<void>)[] = [];
afterEach(async () => {
  for (const end of ended.splice(0)) await end();
});

/** A server that hears only every second message, and tells what it is asked. */
const openServer = async (): Promise<EndPoint> => {
  const opened = await openClientSocket('echo', codec, { cluster: 'test' });
  if (E.isLeft(opened)) throw new Error(opened.left);
  const transport = opened.right;
  ended.push(() => transport.close());
  let heard = 0;
  transport.onMessages(() => {
    for (let d = transport.inbox.shift(); d !== undefined; d = transport.inbox.shift()) {
      const { source, message } = d.packet;
      if (message.tag === 'ask' && ++heard % 2 === 0) transport.send(source, codec.encode({ ...message, tag: 'tell' }));
    }
    transport.flush();
  });
  return transport.me;
};

const openClient = async (target: EndPoint) => {
  const client = await AskingClient.open(
    'echo',
    codec,
    {
      targets: [target],
      request: (number: number, seqno): Echo => ({ tag: 'ask', seqno, number }),
      answer: (_, seqno, m) => (m.tag === 'tell' && m.seqno === seqno ? m.number : undefined),
    },
    { cluster: 'test', retryMs: 5 },
  );
  if (E.isLeft(client)) throw new Error(client.left);
  ended.push(() => client.right.close());
  return client.right;
};

describe('a client program of a system without sessions', () => {
  it('gets each answer, though messages are lost', async () => {
    const client = await openClient(await openServer());
    expect(await Promise.all([7, 8, 9].map((n) => client.ask(n)))).toEqual([7, 8, 9].map(E.right));
  });

  it('gets a timely error for a missing reply, and an explanation for an invalid request', async () => {
    const client = await openClient(endPoint('127.0.0.1:9'));
    expect(await client.ask(1, 20)).toMatchObject(E.left({ tag: 'Timeout', known: 'unknown' }));
    expect(await client.ask(1, Number.NaN)).toMatchObject(E.left({ tag: 'BadArgument' }));
    const asked = client.ask(1);
    await client.close();
    expect(await asked).toMatchObject(E.left({ tag: 'Closed', known: 'unknown' }));
    expect(await client.ask(1)).toMatchObject(E.left({ tag: 'Closed', known: 'not executed' }));
  });
});
