/** Host names on a simulated network, under a virtual clock. */
import { setImmediate as turn } from 'node:timers/promises';
import { describe, expect, test } from 'vitest';
import { type SimulatedDatagram, SimulatedNetwork } from '../../../src/checks/simulator/machine/simulated-network.js';
import { VirtualTime } from '../../../src/checks/simulator/machine/virtual-time.js';
import { hasEnvelope } from '../../../src/network/names/envelope.js';
import { attemptMs, lookupPauseMs, refreshMs, silenceMs } from '../../../src/network/names/named-host.js';
import { ownLookupMs } from '../../../src/network/names/own-name.js';
import type { TransportOptions } from '../../../src/network/transport.js';
import { type EndPoint, endPoint } from '../../../src/spec/endpoint.js';
import { keysOf } from '../encryption/keys.js';
import { type Named, openNamed, type Records } from './named-transports.js';

const [a, b, c] = ['a:1', 'b:1', 'c:1'].map(endPoint) as [EndPoint, EndPoint, EndPoint];

const world = (hasKeys = false, members = [a, b, c]) => {
  const time = new VirtualTime();
  const sent: SimulatedDatagram[] = [];
  const network: SimulatedNetwork = new SimulatedNetwork((datagram) => {
    sent.push(datagram);
    time.after(1, () => network.deliver(datagram));
  });
  const dns: Records = { a: ['10.0.0.1'], b: ['10.0.0.2'], c: ['10.0.0.3'] };
  const open = (bind: TransportOptions<Uint8Array>['bind'], records = dns, known = members): Promise<Named> =>
    openNamed(bind, known, records, {
      dgram: network.dgram,
      nowMs: () => time.nowMs,
      after: (ms, callback) => time.after(ms, callback),
      keys: hasKeys ? keysOf(known, typeof bind === 'string' ? bind : endPoint(`${bind.address}:1`)) : undefined,
    });
  const pass = async (ms = 10): Promise<void> => {
    const untilMs = time.nowMs + ms;
    time.at(untilMs, () => undefined);
    for (await turn(); time.nextMs <= untilMs; await turn()) time.runNext();
  };
  /** Sends `text` every 100 ms for `ms`, as a protocol that retransmits. */
  const repeat = async (ms: number, from: Named, target: EndPoint, text: string): Promise<void> => {
    for (let spentMs = 0; spentMs < ms; spentMs += 100) {
      from.say(target, text);
      await pass(100);
    }
  };
  return { dns, sent, open, pass, repeat };
};

describe.each([
  ['without keys', false],
  ['with keys', true],
])('host names %s', (_, hasKeys) => {
  test('a member that moves is found again by a client, under the same identity', async () => {
    const { dns, open, pass, repeat } = world(hasKeys);
    const [client, before] = [await open({ address: '10.0.0.9' }), await open(a)];
    client.say(a, 'first');
    await pass();
    expect(before.received()).toEqual([`${client.transport.me} first`]);
    await before.transport.close();
    dns.a = ['fd00::7', '10.0.0.7'];
    const after = await open(a);
    await repeat(silenceMs + 1000, client, a, 'again');
    expect(after.received()).toContain(`${client.transport.me} again`);
    after.say(client.transport.me, 'reply');
    await pass();
    expect(client.received()).toEqual(['a:1 reply']);
  });

  test("two members that swap addresses never get or send each other's messages", async () => {
    const { dns, open, pass, repeat } = world(hasKeys);
    const outdated = { ...dns };
    const atC = await open(c, outdated);
    Object.assign(dns, { a: dns.b, b: dns.a });
    const [atA, atB] = [await open(a), await open(b)];
    const talk = async (): Promise<void> => {
      for (const [from, to, text] of [
        [atC, a, 'for a'],
        [atC, b, 'for b'],
        [atA, c, 'of a'],
        [atB, c, 'of b'],
      ] as const)
        await repeat(1500, from, to, text);
      await pass();
    };
    await talk();
    expect([atA, atB, atC].flatMap((at) => at.received())).toEqual([]);
    expect(atC.transport.counters.droppedSource).toBeGreaterThan(0);
    Object.assign(outdated, dns);
    await talk();
    expect([atA, atB, atC].map((at) => [...new Set(at.received())].sort())).toEqual([
      ['c:1 for a'],
      ['c:1 for b'],
      ['a:1 of a', 'b:1 of b'],
    ]);
  });

  test('a running member follows its own name to a new address', async () => {
    const { dns, open, pass, repeat, sent } = world(hasKeys);
    const [atA, atB] = [await open(a), await open(b)];
    await repeat(500, atA, b, 'before');
    dns.a = ['10.0.0.7'];
    await pass(ownLookupMs);
    await repeat(500, atA, b, 'after');
    expect(new Set(atB.received())).toEqual(new Set(['a:1 before', 'a:1 after']));
    expect(sent.findLast(({ target }) => target === '10.0.0.2:1')?.source).toBe('10.0.0.7:1');
  });

  test('datagrams with an envelope stay within the limit', async () => {
    const { open, pass, repeat, sent } = world(hasKeys);
    const [atA, atB] = [await open(a), await open(b)];
    await repeat(500, atA, b, 'x');
    for (const length of [atA.transport.unchunkedBytesMax, 100_000]) atA.say(b, 'y'.repeat(length));
    await pass(200);
    expect(atB.received().at(-1)).toHaveLength('a:1 '.length + 100_000);
    expect(Math.max(...sent.map(({ bytes }) => bytes.length))).toBe(1200);
  });
});

describe('a name', () => {
  test('that does not resolve is reported once, retried once a second, and used when it appears', async () => {
    const { dns, open, repeat } = world();
    const atB = await open(b);
    const records: Records = { ...dns, b: undefined };
    const atA = await open(a, records);
    await repeat(2500, atA, b, 'lost');
    expect(atA.lookups.filter((host) => host === 'b')).toHaveLength(3);
    expect(atA.transport.obstacle).toBe('the host name b does not resolve (ENOTFOUND)');
    records.b = dns.b;
    await repeat(lookupPauseMs + 200, atA, b, 'found');
    expect(new Set(atB.received())).toEqual(new Set(['a:1 found']));
    expect(atA.events.filter(({ host }) => host === 'b').map(({ what }) => what)).toEqual(['unusable', 'resolved']);
    expect(atA.transport.obstacle).toBeUndefined();
  });

  test('keeps its address through a DNS outage, and loses it when the record changes', async () => {
    const { dns, open, pass, repeat } = world();
    const records = { ...dns };
    const [atA, atB] = [await open(a, records), await open(b)];
    await repeat(200, atB, a, 'before');
    for (const [record, text] of [
      [undefined, 'outage'],
      [['10.0.0.7'], 'moved'],
    ] as const) {
      records.b = record;
      await pass(refreshMs);
      await repeat(100, atB, a, 'starts a lookup');
      await repeat(100, atB, a, text);
    }
    expect(atA.received()).toContain('b:1 outage');
    expect(atA.received()).not.toContain('b:1 moved');
  });

  test('with several addresses is tried at each until one answers', async () => {
    const server = endPoint('10.0.0.2:1');
    const { open, pass, repeat, sent } = world(false, [server]);
    const [atServer, client] = [
      await open(server),
      await open({ address: '10.0.0.9' }, { a: ['10.0.0.1', '10.0.0.2'] }),
    ];
    await repeat(attemptMs + 100, client, a, 'ask');
    expect(atServer.received()).toHaveLength(1);
    atServer.say(client.transport.me, 'reply');
    await pass();
    expect(client.received()).toEqual(['a:1 reply']);
    // The server has an IP address for its identity, so it may be of a release that knows no envelopes.
    expect(sent.filter(({ bytes }) => hasEnvelope(bytes))).toEqual([]);
  });

  test('need not be known to a client that uses the IP address', async () => {
    const { open, pass } = world();
    const [atA, client] = [await open(a), await open({ address: '10.0.0.9' }, {}, [])];
    atA.say(client.transport.me, 'reply');
    await pass();
    expect(client.received()).toEqual(['10.0.0.1:1 reply']);
  });

  test('that a member does not know yet may ask about the cluster, but does not reach the system', async () => {
    const { open, pass, repeat } = world();
    const [atA, atC] = [await open(a, undefined, [a, b]), await open(c)];
    const askers: EndPoint[] = [];
    atA.transport.onAside((source) => askers.push(source));
    atC.transport.sendAside(a, Uint8Array.of(1));
    atC.say(a, 'early');
    await pass();
    expect([askers, atA.received()]).toEqual([['10.0.0.3:1'], []]);
    atA.transport.know(c, '');
    await repeat(200, atC, a, 'added');
    expect(atA.received()).toEqual(['c:1 added']);
  });

  test("that resolves to another member's address is reported once", async () => {
    const { dns, open, repeat } = world();
    dns.c = dns.b;
    const atA = await open(a);
    for (const target of [b, c, b, c]) await repeat(1500, atA, target, 'x');
    expect(atA.events.filter(({ what }) => what === 'conflict').map(({ message }) => message)).toEqual([
      'b:1 and c:1 both resolve to 10.0.0.2:1: give one of them another port or host in the cluster configuration, or correct the DNS records',
    ]);
  });

  test.each([
    [{ a: ['10.0.0.1'], b: ['fd00::2'] }, 'but this process has no IPv6 address'],
    [{ a: ['127.0.1.1'], b: ['10.0.0.2'] }, 'but this process listens on the loopback address 127.0.1.1'],
  ])('that is out of reach is reported: %j', async (records, words) => {
    const { open, repeat } = world();
    const atA = await open(a, records);
    await repeat(100, atA, b, 'x');
    expect(atA.events.at(-1)).toEqual({ what: 'unusable', host: 'b', message: expect.stringContaining(words) });
  });
});
