/** Host names and IPv6 on real sockets of the loopback interface. A table of the test resolves the names. */
import * as dgram from 'node:dgram';
import { once } from 'node:events';
import { networkInterfaces } from 'node:os';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { directDgram, shieldOf } from '../../../src/network/direct/direct.js';
import { loadSystemCalls, type SystemCalls } from '../../../src/network/direct/system-calls.js';
import { datagramOf, indexAt } from '../../../src/network/encryption/datagrams.js';
import { mutedMax } from '../../../src/network/encryption/loud-senders.js';
import { Marks, placeOf, sparedMax } from '../../../src/network/encryption/marks.js';
import type { NameEvent } from '../../../src/network/names/options.js';
import { unmapped } from '../../../src/network/ports/address.js';
import { type EndPoint, endPoint, portOf } from '../../../src/spec/endpoint.js';
import { E } from '../../../src/spec/prelude.js';
import { freePorts, releasePorts } from '../../../src/tools/processes/free-ports.js';
import { RsmClient } from '../../../systems/ironrsm/index.js';
import { keysOf, randomOf } from '../encryption/keys.js';
import { type Named, openNamed, type Records } from './named-transports.js';

const calls = loadSystemCalls();
const hasIpv6 = Object.values(networkInterfaces()).some((all) => all?.some(({ address }) => address === '::1'));
const eventually = (check: () => void) => vi.waitFor(check, { timeout: 30_000, interval: 20 });

const at = async (...hosts: readonly string[]): Promise<EndPoint[]> => {
  const ports = await freePorts(hosts.length);
  onTestFinished(() => releasePorts(ports));
  return hosts.map((host, i) => endPoint(`${host}:${ports[i]}`));
};

const reaches = (from: Named, to: Named, text = 'x'): Promise<void> =>
  eventually(() => {
    from.say(to.transport.me, text);
    expect(to.received().includes(`${from.transport.me} ${text}`)).toBe(true);
  });

const modules = [
  ['node:dgram', dgram] as const,
  ...(calls === undefined ? [] : [['direct', directDgram(calls)] as const]),
];
const variants = modules.flatMap(([name, module]) => [true, false].map((hasKeys) => ({ name, module, hasKeys })));

describe.skipIf(!hasIpv6).each(variants)('the $name socket, keys: $hasKeys (needs ::1)', ({ module, hasKeys }) => {
  const records: Records = { dual: ['::1', '127.0.0.1'], v4: ['127.0.0.1'], v6: ['::1'] };

  test.each([
    ['[::1]', '[::1]'],
    ['dual', 'dual'],
    ['dual', 'v6'],
    ['dual', 'v4'],
    ['dual', '[::1]'],
    ['dual', '127.0.0.1'],
  ])('carries small and large messages between %s and %s', async (...hosts) => {
    const members = await at(...hosts);
    const [one, other] = (await Promise.all(
      members.map((me) =>
        openNamed(me, members, records, { dgram: module, keys: hasKeys ? keysOf(members, me) : undefined }),
      ),
    )) as [Named, Named];
    await reaches(one, other);
    await reaches(other, one, 'y'.repeat(50_000));
  });

  test('serves a client that chose no local address, in both families', async () => {
    const members = await at('v4', 'v6');
    const keys = (me: EndPoint) => (hasKeys ? keysOf(members, me) : undefined);
    const options = { dgram: module, opensMoreSockets: true, keys: keys(endPoint('client:1')) };
    const client = await openNamed({ address: '127.0.0.1' }, members, records, options);
    for (const me of members) {
      const server = await openNamed(me, members, records, { dgram: module, keys: keys(me) });
      await eventually(() => {
        client.say(me, 'ask');
        for (const heard of server.received()) server.say(endPoint(heard.split(' ')[0] ?? ''), 'reply');
        expect(client.received()).toContain(`${me} reply`);
      });
    }
  });
});

test('an IPv4 client of a socket on :: receives the address that it dialed', () => {
  expect(['::ffff:10.0.0.1', '::ffff:1', 'fd00::1'].map(unmapped)).toEqual(['10.0.0.1', '::ffff:1', 'fd00::1']);
});

test('a member waits until its own name leads to its machine', async () => {
  const [members, records, events] = [await at('late'), {} as Records, [] as NameEvent[]];
  const opening = openNamed(members[0] as EndPoint, members, records, {}, events);
  await eventually(() => expect(events[0]?.message).toMatch(/^the host name late does not resolve.*keeps retrying$/));
  records.late = ['127.0.0.1'];
  expect((await opening).transport.me).toBe(members[0]);
  await expect(openNamed(members[0] as EndPoint, members, records, {})).rejects.toThrow('is in use');
});

test("a client's timeout names the host that does not resolve", async () => {
  const resolve = () => Promise.reject(Object.assign(new Error(), { code: 'ENOTFOUND' }));
  const client = await RsmClient.open({ cluster: 'test', replicas: [endPoint('missing:1')], names: { resolve } });
  if (E.isLeft(client)) throw new Error(client.left);
  onTestFinished(() => client.right.close());
  expect(await client.right.request(Uint8Array.of(1), { timeoutMs: 300 })).toMatchObject({
    left: { tag: 'Timeout', message: expect.stringContaining('; the host name missing does not resolve (ENOTFOUND)') },
  });
});

test.skipIf(!hasIpv6)('a flooded member with a name gives its peer a quiet port (needs ::1)', async () => {
  const members = await at('one', 'other');
  const [one, other] = (await Promise.all(
    members.map((me) => openNamed(me, members, { one: ['::1'], other: ['::1'] }, { keys: keysOf(members, me) })),
  )) as [Named, Named];
  await reaches(other, one);
  await reaches(one, other);
  const { handshakesReceived } = other.transport.counters;
  const junk = { address: '::1', port: portOf(one.transport.me) + 1 };
  await eventually(() => {
    for (let i = 0; i < 200; i++) one.transport.receive(new Uint8Array(40), junk);
    other.say(one.transport.me, 'in the flood');
    // The empty datagram from the quiet port counts as part of a handshake.
    expect(other.transport.counters.handshakesReceived).toBeGreaterThan(handshakesReceived);
  });
  await reaches(other, one, 'through the quiet port');
  expect(other.transport.counters).toMatchObject({ droppedForged: 0 });
});

test.skipIf(!hasIpv6 || calls === undefined)('the kernel filters IPv6 senders (64-bit Linux, needs ::1)', async () => {
  const bound = async (module = dgram) => {
    const socket = module.createSocket({ type: 'udp6' });
    onTestFinished(() => void socket.close());
    await once(socket.bind({ address: '::1', port: 0 }), 'listening');
    return { socket, me: endPoint(`[::1]:${socket.address().port}`) };
  };
  const node = await bound(directDgram(calls as SystemCalls));
  const [muted, marked, member] = [await bound(), await bound(), await bound()];
  const marks = new Marks(randomOf('marks'));
  // The same port at other addresses must not match.
  const others = (count: number) =>
    Array.from({ length: count }, (_, i) => endPoint(`[fd00::${i + 1}]:${portOf(marked.me)}`));
  const sieve = marks.sieve([...others(sparedMax - 1), member.me], 0);
  shieldOf(node.socket)?.mute([...others(mutedMax - 1), muted.me].map(placeOf), sieve);
  const lengths: number[] = [];
  node.socket.on('message', ({ length }) => lengths.push(length));
  for (const [from, flip, length] of [
    [muted, 0, 50],
    [marked, 1, 51],
    [marked, 0, 52],
    [member, 1, 53],
  ] as const) {
    const datagram = datagramOf('sealed', 0, length).with(
      indexAt,
      marks.put(Buffer.alloc(1), from.me).readUInt8() ^ flip,
    );
    await new Promise((resolve) => from.socket.send(datagram, portOf(node.me), '::1', resolve));
  }
  await eventually(() => expect(lengths).toEqual([52, 53]));
});
