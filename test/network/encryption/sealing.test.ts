/** Transports that have keys, on a simulated network and virtual time. */
import { describe, expect, test } from 'vitest';
import type { SimulatedDatagram } from '../../../src/checks/simulator/machine/simulated-network.js';
import { kindOf } from '../../../src/network/encryption/datagrams.js';
import { type KeyRing, objectionTo } from '../../../src/network/encryption/key-ring.js';
import { MemberKeys } from '../../../src/network/encryption/member-keys.js';
import type { KeyNews } from '../../../src/network/encryption/sealing.js';
import type { Transport } from '../../../src/network/transport.js';
import { type EndPoint, endPoint } from '../../../src/spec/endpoint.js';
import { type Blob, blobCodec, calm, LossyNetwork } from '../lossy-network.js';
import { keyPair, keysOf } from './keys.js';

const [a, b, client] = ['10.0.0.1:1', '10.0.0.2:1', '10.0.0.9:9'].map(endPoint) as [EndPoint, EndPoint, EndPoint];
const members = [a, b];

/** Two members, and all that travels between them. */
const opened = async (seed = 1) => {
  const network = new LossyNetwork(seed, calm);
  const seen: SimulatedDatagram[] = [];
  const news: KeyNews[] = [];
  network.onDatagram = (datagram) => seen.push(datagram) > 0;
  const atA = await network.open(a, { keys: keysOf(members, a, { news }) });
  const atB = await network.open(b, { keys: keysOf(members, b, { news }) });
  return { network, seen, news, atA, atB };
};

const say = (from: Transport<Blob>, to: EndPoint, text: string): void => {
  from.send(to, blobCodec.encode({ tag: 'blob', bytes: Buffer.from(text) }));
  from.flush();
};

const heardBy = (transport: Transport<Blob>): readonly string[] => {
  const texts: string[] = [];
  for (let datum = transport.inbox.shift(); datum !== undefined; datum = transport.inbox.shift()) {
    texts.push(`${datum.packet.source} ${Buffer.from(datum.packet.message.bytes)}`);
  }
  return texts;
};

const kindsOf = (seen: readonly SimulatedDatagram[]) => seen.map(({ bytes }) => kindOf(bytes));

describe('two transports with keys', () => {
  test.each([`${'A'.repeat(43)}=`, 'c2hvcnQ='])(
    'keep working if a new member has %s as its key, for which no secret key exists',
    async (key) => {
      const { network, atA, atB } = await opened();
      atA.know(client, key);
      say(atA, client, 'to nobody');
      say(atA, b, 'to somebody');
      network.run(50);
      expect([atA.counters.sendsWithoutKeys, heardBy(atB)]).toEqual([1, [`${a} to somebody`]]);
    },
  );

  test('communicate after one round trip, and an eavesdropper cannot read the traffic', async () => {
    const { network, seen, atA, atB } = await opened();
    say(atA, b, 'a secret');
    network.run(50);
    expect(heardBy(atB)).toEqual([`${a} a secret`]);
    say(atB, a, 'an answer');
    network.run(50);
    expect(heardBy(atA)).toEqual([`${b} an answer`]);
    expect(kindsOf(seen)).toEqual(['hello', 'answer', 'sealed', 'sealed']);
    expect(seen.some(({ bytes }) => Buffer.from(bytes).includes('secret'))).toBe(false);
  });

  test.each([0, 1, 2])('communicate even if datagram %i of the handshake is lost', async (lost) => {
    const { network, atA, atB } = await opened();
    let n = 0;
    network.onDatagram = () => n++ !== lost;
    say(atA, b, 'one');
    network.run(300);
    // What was lost itself comes no more, as on any network.
    expect(heardBy(atB)).toEqual(lost === 2 ? [] : [`${a} one`]);
    say(atA, b, 'two');
    network.run(300);
    say(atB, a, 'three');
    network.run(300);
    expect(heardBy(atB)).toEqual([`${a} two`]);
    expect(heardBy(atA)).toEqual([`${b} three`]);
  });

  test('may start the handshake simultaneously', async () => {
    const { network, atA, atB } = await opened();
    for (const text of ['one', 'two', 'three']) {
      say(atA, b, text);
      say(atB, a, text);
      network.run(100);
      expect([heardBy(atB), heardBy(atA)]).toEqual([[`${a} ${text}`], [`${b} ${text}`]]);
    }
  });

  test('reject replayed, reflected and altered datagrams', async () => {
    const { network, seen, atA, atB } = await opened();
    say(atA, b, 'one');
    say(atB, a, 'two');
    network.run(1000);
    expect([heardBy(atB), heardBy(atA)]).toEqual([[`${a} one`], [`${b} two`]]);
    const old = seen.splice(0);
    for (const datagram of old) {
      network.inject(datagram);
      network.inject({ ...datagram, source: datagram.target, target: datagram.source });
      for (let at = 0; at < datagram.bytes.length; at++) {
        const bytes = Buffer.from(datagram.bytes);
        bytes[at] = (bytes[at] as number) ^ 1;
        network.inject({ ...datagram, bytes });
      }
    }
    network.run(10_000);
    expect([heardBy(atB), heardBy(atA)]).toEqual([[], []]);
    say(atA, b, 'three');
    say(atB, a, 'four');
    network.run(50);
    expect([heardBy(atB), heardBy(atA)]).toEqual([[`${a} three`], [`${b} four`]]);
    const { droppedForged, droppedReplayed } = atB.counters;
    expect(droppedForged).toBeGreaterThan(100);
    expect(droppedReplayed).toBeGreaterThan(0);
  });

  test('send large messages within the datagram size limit', async () => {
    const { network, seen, atA, atB } = await opened();
    atA.send(b, blobCodec.encode({ tag: 'blob', bytes: Buffer.alloc(100_000, 7) }));
    atA.flush();
    network.run(5_000, () => atB.pending > 0);
    expect(atB.inbox.shift()?.packet.message.bytes).toHaveLength(100_000);
    const longest = Math.max(...seen.map(({ bytes }) => bytes.length));
    expect([longest <= 1_200, longest > 1_190]).toEqual([true, true]);
  });

  test('reconnect at once when one restarts, whichever sends first', async () => {
    const { network, seen, atA, atB } = await opened();
    say(atA, b, 'one');
    network.run(1_000);
    const again = atB.successor({ messageIdBase: 5_000 });
    seen.length = 0;
    say(atA, b, 'lost');
    network.run(20);
    expect(kindsOf(seen)).toEqual(['sealed', 'lost', 'hello', 'answer', 'sealed']);
    say(atA, b, 'two');
    network.run(20);
    expect(heardBy(again)).toEqual([`${a} two`]);
    const third = again.successor({ messageIdBase: 9_000 });
    say(third, a, 'three');
    network.run(20);
    expect(heardBy(atA)).toEqual([`${b} three`]);
    say(atA, b, 'four');
    network.run(20);
    expect(heardBy(third)).toEqual([`${a} four`]);
  });

  test('need no new keys if only one of them sends', async () => {
    const { network, seen, atA, atB } = await opened();
    for (let i = 0; i < 100; i++) {
      say(atA, b, `${i}`);
      network.run(700);
    }
    expect(heardBy(atB)).toHaveLength(100);
    expect(kindsOf(seen).filter((kind) => kind === 'hello')).toHaveLength(1);
    expect(seen.length).toBeLessThan(200);
  });

  test('lose nothing during key renewal or a clock jump', async () => {
    const { network, seen, atA, atB } = await opened();
    const said: string[] = [];
    const heard: string[] = [];
    const talk = (ms: number): void => {
      for (let i = 0; i < ms / 1000; i++) {
        said.push(`${a} ${said.length}`);
        say(atA, b, String(said.length - 1));
        network.run(1000);
        heard.push(...heardBy(atB));
      }
    };
    talk(300_000);
    expect(kindsOf(seen).filter((kind) => kind === 'hello').length).toBeGreaterThan(2);
    // Suspended for a day.
    network.run(86_400_000);
    talk(10_000);
    expect(heard).toEqual(said);
  });
});

describe('rejected senders', () => {
  const textOf = (name: string): string => keyPair(name).publicKey.toString('base64');
  const ring: KeyRing = {
    members: new Map(members.map((member) => [member, textOf(member)])),
    administrators: { from: new Set([endPoint('10.0.0.5:5')]), keys: new Set([textOf('ops')]) },
    clients: new Set([textOf('web')]),
  };

  test.each([
    ['a member', a, a, undefined],
    ['a member at the address of another member', a, b, 'the node at that address'],
    ['a client at the address of a member', a, 'web', 'the node at that address'],
    ['a client', client, 'web', undefined],
    ['an administrator at a client address', client, 'ops', undefined],
    ["the gateway in a member's process", client, a, undefined],
    ['an unauthorized sender', client, 'stranger', 'the cluster configuration does not list'],
    ['an administrator', '10.0.0.5:5', 'ops', undefined],
    ['a client at the address of an administrator', '10.0.0.5:5', 'web', 'an administrator'],
  ])('%s', (_who, source, key, objection) => {
    const told = objectionTo(ring, endPoint(source), textOf(key));
    expect(told).toEqual(objection && expect.stringContaining(objection));
  });

  test('any client is accepted if the configuration lists no clients', () => {
    expect(objectionTo({ ...ring, clients: undefined }, client, textOf('stranger'))).toBeUndefined();
  });

  test('an unlisted key: both sides report it once, and nothing changes', async () => {
    const network = new LossyNetwork(1, calm);
    const news: KeyNews[] = [];
    const keys = { ...keysOf(members, a, { news }), objectionTo: new MemberKeys(ring).forTransport.objectionTo };
    const server = await network.open(a, { keys });
    const stranger = await network.open(client, { keys: keysOf(members, client, { own: keyPair('stranger'), news }) });
    for (let i = 0; i < 5; i++) {
      say(stranger, a, 'let me in');
      network.run(1_100);
    }
    expect(heardBy(server)).toEqual([]);
    expect(server.counters.droppedKey).toBe(5);
    expect(stranger.counters.sendsWithoutKeys).toBe(5);
    expect(news.map(({ what, source, message }) => [what, source, message.split(':').length > 1])).toEqual([
      ['wrongKey', client, true],
      ['refused', a, true],
    ]);
  });

  test('a program without keys: the other side reports it', async () => {
    const { network, news, atA } = await opened();
    const plain = await network.open(client);
    for (let i = 0; i < 3; i++) say(plain, a, 'anybody there?');
    network.run(100);
    expect(heardBy(atA)).toEqual([]);
    expect(atA.counters).toMatchObject({ droppedUnsealed: 3, datagramsSent: 0 });
    expect(news).toEqual([{ what: 'unsealed', source: client, message: expect.stringContaining('unencrypted') }]);
  });
});

test("a message is dropped if it misstates its sender's key", async () => {
  const network = new LossyNetwork(1, calm);
  const keyOf = (name: string): string => keyPair(name).publicKey.toString('base64');
  const server = await network.open(a, {
    keys: keysOf(members, a),
    openerOf: ({ bytes }) => (bytes.length < 10 ? undefined : Buffer.from(bytes).toString()),
  });
  const web = await network.open(client, { keys: keysOf(members, client, { own: keyPair('web') }) });
  for (const text of ['nothing', keyOf('web'), keyOf('other')]) {
    say(web, a, text);
    network.run(100);
  }
  expect(heardBy(server)).toEqual([`${client} nothing`, `${client} ${keyOf('web')}`]);
  expect(server.counters.droppedInvalidMessage).toBe(1);
  expect(web.opener).toBe(keyOf('web'));
});

describe('under a flood of handshakes', () => {
  /** Hellos to a of so many strangers, each a valid one. */
  const hellosOf = async (strangers: number): Promise<readonly SimulatedDatagram[]> => {
    const { network, seen } = await opened();
    network.onDatagram = (datagram) => seen.push(datagram) < 0;
    for (let i = 0; i < strangers; i++) {
      const source = endPoint(`10.0.${1 + Math.floor(i / 200)}.${1 + (i % 200)}:1`);
      say(await network.open(source, { keys: keysOf(members, source) }), a, 'hello');
    }
    return seen;
  };

  test('a node answers few, never with more bytes than it got, and members get through', async () => {
    const hellos = await hellosOf(100);
    const { network, seen, atA, atB } = await opened(2);
    let inBytes = 0;
    for (let i = 0; i < 2_000; i++) {
      const datagram = hellos[i % hellos.length] as SimulatedDatagram;
      inBytes += datagram.bytes.length;
      network.inject(datagram);
      if (i % 100 === 99) network.run(5);
      if (i === 1_000) say(atB, a, 'may I?');
    }
    network.run(500);
    expect(heardBy(atA)).toEqual([`${b} may I?`]);
    const out = seen.filter(({ source, target }) => source === a && target !== b);
    expect(out.length).toBeLessThan(200);
    expect(out.length).toBeGreaterThan(32);
    expect(out.reduce((sum, { bytes }) => sum + bytes.length, 0)).toBeLessThan(inBytes);
    expect(kindsOf(seen)).toContain('cookie');
    expect(atA.counters.droppedBusy).toBeGreaterThan(1_000);
  });
});

test('a node forgets a client whose keys have expired, refuses its old datagrams, and lets it return', async () => {
  const { network, seen, atA } = await opened();
  const visit = async (me: EndPoint, pauseMs: number) => {
    const transport = await network.open(me, { keys: keysOf(members, me) });
    say(transport, a, 'first');
    network.run(pauseMs);
    expect(heardBy(atA)).toEqual([`${me} first`]);
    return transport;
  };
  const departed = await visit(client, 300_000);
  const recent = await visit(endPoint('10.0.0.9:10'), 100_000);
  expect(atA.keyHeardFrom(client)).toBeDefined();
  await visit(endPoint('10.0.0.9:11'), 100);
  expect(atA.keyHeardFrom(client)).toBeUndefined();
  for (const datagram of seen.splice(0)) network.inject(datagram);
  network.run(1000);
  expect(heardBy(atA)).toEqual([]);
  expect(atA.keyHeardFrom(recent.me)).toBeDefined();
  say(departed, a, 'again');
  network.run(1000);
  expect(heardBy(atA)).toEqual([`${client} again`]);
});
