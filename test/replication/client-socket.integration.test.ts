/** IronRSM's client on a real socket, against a scripted replica. */
import { describe, expect, it, onTestFinished } from 'vitest';
import { openTransport } from '../../src/network/transport.js';
import { wireName } from '../../src/network/wire-name.js';
import { RsmClient } from '../../src/replication/client/client.js';
import type { EndPoint } from '../../src/spec/endpoint.js';
import { E } from '../../src/spec/prelude.js';
import { type Message, parted, type RsmMessage, rsmCodec } from '../../systems/ironrsm/shared/messages.js';

import { value } from './lone-client.js';

/**
 * A replica that leads, opens the session 1 for everyone, and answers with what `answer` makes of the bundles that it
 * gets, but for the first `opensLost` who open; `bundles`: the operations of each request of each. `closed` settles
 * with the first session that a client closes.
 */
const fakeReplica = async (
  answer: (messages: readonly Message<'request'>[]) => readonly RsmMessage[],
  opensLost = 0,
) => {
  let opens = 0;
  const transport = await openTransport<RsmMessage>({
    ...{ bind: { address: '127.0.0.1' }, clusterName: wireName('fake', 'ironrsm'), codec: rsmCodec },
    ...{ datagramBytesMax: 8192, inboxMessagesMax: 4096, messageIdBase: 0, nowMs: () => performance.now() },
  });
  if (E.isLeft(transport)) throw new Error(transport.left);
  const { right: socket } = transport;
  const bundles: number[][] = [];
  let close: (message: RsmMessage) => void = () => undefined;
  const closed = new Promise<RsmMessage>((resolve) => {
    close = resolve;
  });
  socket.onMessages(() => {
    const requests: Message<'request'>[] = [];
    for (let datum = socket.inbox.shift(); datum !== undefined; datum = socket.inbox.shift()) {
      const { source, message } = datum.packet;
      if (message.tag === 'request') requests.push(message);
      if (message.tag === 'close') close(message);
      if (message.tag === 'open' && ++opens > opensLost) {
        socket.send(source, rsmCodec.encode({ tag: 'opened', token: message.token, session: 1, time: 0 }));
      }
      if (socket.pending === 0) for (const m of answer(requests)) socket.send(source, rsmCodec.encode(m));
    }
    if (requests.length > 0) bundles.push(requests.map((m) => parted(m.value).length));
    socket.flush();
  });
  return { socket, bundles, closed };
};

/** The address of a replica that never answers. */
const silentReplica = async (): Promise<EndPoint> => {
  const { socket } = await fakeReplica(() => [], Infinity);
  onTestFinished(() => socket.close());
  return socket.me;
};

describe('a client on a socket', () => {
  it('retries long before the deadline if its first packet is lost', async () => {
    const { socket } = await fakeReplica(
      (requests) =>
        requests.map(({ seqno, session, value: reply }) => ({ tag: 'reply', session, seqno, time: 0, value: reply })),
      1,
    );
    const client = await RsmClient.open({ cluster: 'fake', replicas: [socket.me], retryMs: 20 });
    if (E.isLeft(client)) throw new Error(client.left);
    expect(await client.right.request(value, { timeoutMs: 30_000 })).toEqual(E.right(new Uint8Array(value)));
    await client.right.close();
    await socket.close();
  });

  const open = async (): Promise<RsmClient> => {
    const client = await RsmClient.open({ cluster: 'none', replicas: [await silentReplica()], requestBytesMax: 100 });
    if (E.isLeft(client)) throw new Error(client.left);
    return client.right;
  };

  it.each([
    [50, [50]],
    [130, [64, 64, 2]],
  ])('batches %i operations of one turn into requests of %j, and gives each its own reply', async (count, groups) => {
    const { socket, bundles } = await fakeReplica((requests) =>
      requests.map(({ session, seqno, value: asked }) => ({ tag: 'reply', session, seqno, time: 0, value: asked })),
    );
    // What is asked again, since the machine was busy with something else, would be another bundle.
    const patience = { retryMs: 20_000, retryMsMax: 20_000 };
    const client = await RsmClient.open({
      ...{ cluster: 'fake', replicas: [socket.me], datagramBytesMax: 8192, ...patience },
    });
    if (E.isLeft(client)) throw new Error(client.left);
    const ask = async (i: number): Promise<void> => {
      for (let n = 0; n < 3; n++) {
        const asked = Buffer.from(`${i} ${n}`);
        const answer = await client.right.request(asked, { timeoutMs: 50_000 });
        expect(E.isRight(answer) && Buffer.from(answer.right).toString()).toBe(`${i} ${n}`);
      }
    };
    const askAll = () => Promise.all(Array.from({ length: count }, (_, i) => ask(i)));
    // Its pace begins with one request at a time.
    await askAll();
    bundles.length = 0;
    await askAll();
    await client.right.close();
    await socket.close();
    expect(bundles).toEqual([groups, groups, groups]);
  });

  it('fails its requests with an unknown outcome when its session has ended', async () => {
    const { socket } = await fakeReplica((requests) =>
      requests.map(({ session }) => ({ tag: 'ended', session, time: 0, high: null })),
    );
    const client = await RsmClient.open({ cluster: 'fake', replicas: [socket.me] });
    if (E.isLeft(client)) throw new Error(client.left);
    const answers = await Promise.all([client.right.request(value), client.right.request(value)]);
    const expired = E.left({ tag: 'SessionExpired', known: 'unknown' });
    expect(answers).toMatchObject([expired, expired]);
    await client.right.close();
    await socket.close();
  });

  it('closes its session when it is closed', async () => {
    const { socket, closed } = await fakeReplica((requests) =>
      requests.map(({ session, seqno, value: asked }) => ({ tag: 'reply', session, seqno, time: 0, value: asked })),
    );
    const client = await RsmClient.open({ cluster: 'fake', replicas: [socket.me] });
    if (E.isLeft(client)) throw new Error(client.left);
    await client.right.request(value);
    await client.right.close();
    expect(await closed).toMatchObject({ tag: 'close', session: 1 });
    await socket.close();
  });

  it('times out if no replica answers', async () => {
    const client = await open();
    const answers = await Promise.all([
      client.request(value, { timeoutMs: 60 }),
      client.request(value, { timeoutMs: 60 }),
    ]);
    expect(answers).toMatchObject([E.left({ tag: 'Timeout' }), E.left({ tag: 'Timeout' })]);
    await client.close();
  });

  it("refuses requests above the cluster's limit, and all requests once it is closed", async () => {
    const client = await open();
    expect(await client.request(new Uint8Array(101))).toMatchObject(E.left({ tag: 'TooLarge' }));
    const [first, second] = [client.request(value), client.request(value)];
    await client.close();
    await client.close();
    expect(await Promise.all([first, second, client.request(value)])).toMatchObject(
      Array.from({ length: 3 }, () => E.left({ tag: 'Closed' })),
    );
  });
});

describe('a client of a cluster with a bound on requests', () => {
  it('fails an operation locally if it does not fit with its length prefix', async () => {
    const client = await RsmClient.open({ cluster: 'none', replicas: [await silentReplica()], requestBytesMax: 100 });
    if (E.isLeft(client)) throw new Error(client.left);
    const fits = client.right.request(new Uint8Array(96), { timeoutMs: 20 });
    expect(await client.right.request(new Uint8Array(97))).toMatchObject(E.left({ tag: 'TooLarge' }));
    expect(await fits).toMatchObject(E.left({ tag: 'Timeout' }));
    await client.right.close();
  });
});
