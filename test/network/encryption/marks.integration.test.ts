/** What the kernel lets through of a crowd, and that whoever is honest gets through. */
import * as dgram from 'node:dgram';
import { once } from 'node:events';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { VirtualTime } from '../../../src/checks/simulator/machine/virtual-time.js';
import { newCounters } from '../../../src/network/counters.js';
import { directDgram, shieldOf } from '../../../src/network/direct/direct.js';
import { markOf, type Sieve } from '../../../src/network/direct/sender-filter.js';
import { loadSystemCalls, type SystemCalls } from '../../../src/network/direct/system-calls.js';
import { bodyAt, datagramOf, indexAt, kindOf, lengthOf } from '../../../src/network/encryption/datagrams.js';
import { LoudSenders, mutedMax } from '../../../src/network/encryption/loud-senders.js';
import { Marks, placeOf, sparedMax } from '../../../src/network/encryption/marks.js';
import { Sealing } from '../../../src/network/encryption/sealing.js';
import { type EndPoint, endPoint } from '../../../src/spec/endpoint.js';
import { keysOf, randomOf } from './keys.js';

const calls = loadSystemCalls();

const endPointOf = ({ address, port }: { address: string; port: number }): EndPoint => endPoint(`${address}:${port}`);
const others = (count: number): EndPoint[] => Array.from({ length: count }, (_, i) => endPoint(`192.0.2.1:${i + 1}`));
const eventually = (check: () => void) => vi.waitFor(check, { timeout: 10_000, interval: 2 });

const timeOf = (time: VirtualTime) => ({
  nowMs: () => time.nowMs,
  after: (ms: number, callback: () => void) => time.after(ms, callback),
});

const bound = async (address = '127.0.0.1', module = dgram) => {
  const socket = module.createSocket({ type: 'udp4', recvBufferSize: 1 << 20 });
  onTestFinished(() => void socket.close());
  await once(socket.bind({ address, port: 0 }), 'listening');
  const emit = (datagram: Uint8Array, port: number, to: string) =>
    new Promise((resolve) => socket.send(datagram, port, to, resolve));
  return { socket, me: endPointOf(socket.address()), emit };
};
type Bound = Awaited<ReturnType<typeof bound>>;

/** A socket with the largest filter. `passed` counts the datagrams that get through. */
const sieved = async (helloShare: number) => {
  const [node, member] = [await bound('127.0.0.1', directDgram(calls as SystemCalls)), await bound('127.0.0.3')];
  const marks = new Marks(randomOf('marks'));
  const sieve = marks.sieve([...others(sparedMax - 1), member.me], helloShare);
  shieldOf(node.socket)?.mute(others(mutedMax).map(placeOf), sieve);
  const { port, address } = placeOf(node.me);
  const lengths: number[] = [];
  node.socket.on('message', ({ length }) => lengths.push(length));
  const passed = async (from: Bound, datagrams: readonly Uint8Array[]): Promise<number> => {
    for (const datagram of datagrams) await from.emit(datagram, port, address);
    await member.emit(new Uint8Array(1), port, address);
    await eventually(() => expect(lengths.at(-1)).toBe(1));
    return lengths.splice(0).length - 1;
  };
  const markFor = ({ me }: Bound): number => marks.put(Buffer.alloc(1), me).readUInt8();
  return { passed, markFor, member };
};

const sealed = (mark: number, bytes = 60): Uint8Array => datagramOf('sealed', 0, bytes).with(indexAt, mark);
const hello = (mark: number): Uint8Array => datagramOf('hello', 0, lengthOf.hello).fill(0, bodyAt).with(bodyAt, mark);

describe.skipIf(calls === undefined)('a packet filter (64-bit Linux)', () => {
  test("passes datagrams with their sender's mark, and nothing else from an unauthorized sender", async () => {
    const { passed, markFor } = await sieved(0);
    for (let i = 1; i < 20; i++) {
      const from = await bound(`127.${13 * i}.${i}.1`);
      const [mark, wrong] = [markFor(from), markFor(from) ^ (1 << (i % 8))];
      expect(await passed(from, [sealed(mark), sealed(mark, lengthOf.hello), hello(mark)])).toBe(3);
      expect(await passed(from, [sealed(wrong), sealed(wrong, 32), hello(wrong), new Uint8Array(3)])).toBe(0);
    }
  });

  test("passes all of a member's datagrams, and possible quiet-port announcements from its other ports", async () => {
    const { passed, markFor, member } = await sieved(0);
    const beside = await bound('127.0.0.3');
    expect(await passed(member, [sealed(markFor(member) ^ 1), hello(markFor(member) ^ 1)])).toBe(2);
    expect(await passed(beside, [sealed(markFor(beside) ^ 1, 32)])).toBe(1);
    expect(await passed(beside, [sealed(markFor(beside) ^ 1, 33)])).toBe(0);
  });

  // The kernel draws. The bounds lie seven standard deviations off.
  test.each([
    [0.25, 7, 93],
    [0.75, 107, 193],
    [1, 200, 200],
  ])('passes %d of the unmarked hellos', async (share, least, most) => {
    const [{ passed, markFor }, from] = [await sieved(share), await bound()];
    const heard = await passed(from, Array(200).fill(hello(markFor(from) ^ 1)));
    expect([heard >= least, heard <= most], `${heard}`).toEqual([true, true]);
  });

  test('blocks a distributed flood, but not a new client that needs a cookie or a returning client', async () => {
    const [node, client] = [await bound('127.0.0.1', directDgram(calls as SystemCalls)), await bound('127.0.0.2')];
    const [time, shield] = [new VirtualTime(), shieldOf(node.socket)];
    const said: string[] = [];
    const came: unknown[] = [];
    // Keys grow old while no timer runs.
    let laterMs = 0;
    const clock = { ...timeOf(time), nowMs: () => time.nowMs + laterMs };
    const [atNode, atClient] = [node, client].map(({ socket, me, emit }) => {
      const sealing = new Sealing({
        ...{ ...keysOf([node.me], me), clusterName: 'test', time: clock, counters: newCounters(), emit },
        openQuietPort: () => ({ send: () => false, close: () => undefined }),
        shield: {
          rest: () => undefined,
          mute: (senders, sieve) => {
            shield?.mute(senders, sieve);
            if (sieve === undefined) return;
            // Only the first hello has luck.
            socket.once('message', () =>
              shield?.mute(senders, { ...sieve, greeting: { ...sieve.greeting, share: 0 } }),
            );
          },
        },
      });
      socket.on('message', (datagram, source) => {
        if (me === node.me) came.push(kindOf(datagram));
        const frame = sealing.open(endPointOf(source), datagram);
        if (frame !== undefined) said.push(`${Buffer.from(frame)}`);
      });
      return sealing;
    }) as [Sealing, Sealing];
    for (const _ of [1, 2, 3]) {
      for (const source of others(200)) atNode.open(source, Buffer.alloc(40));
      time.runNext();
    }
    for (let i = 1; i <= 20; i++) atNode.open(endPoint(`127.0.0.9:${i}`), hello(0));
    const { port, address } = placeOf(node.me);
    await client.emit(new Uint8Array(3), port, address);
    atClient.send(node.me, Buffer.from('here'));
    await eventually(() => expect(said).toEqual(['here']));
    expect(came).toEqual(['hello', 'hello', 'sealed']);
    laterMs = 400_000;
    atClient.send(node.me, Buffer.from('again'));
    await eventually(() => expect(said).toEqual(['here', 'again']));
  });
});

/** The share of hellos after each of some moments, in which so many senders send so much; `undefined`: no sieve. */
const sharesOf = (moments: readonly (readonly [senders: number, each: number])[]) => {
  const time = new VirtualTime();
  let share: number | undefined;
  const loud = new LoudSenders(timeOf(time), randomOf('loud'), (senders, helloShare) => {
    share = helloShare;
    return senders;
  });
  return moments.map(([senders, each]) => {
    loud.begin();
    for (const source of others(senders)) for (let i = 0; i < each; i++) loud.onDropped(source, false);
    time.runNext();
    const decided = share;
    time.runNext();
    return decided;
  });
};

test('a distributed flood is filtered from its second interval until shortly after its last', () => {
  const [crowd, calm] = [[200, 1] as const, [0, 0] as const];
  expect(sharesOf([crowd, crowd, crowd, calm, calm])).toEqual([undefined, 1, 1, 1, undefined]);
  expect(sharesOf([crowd, calm, crowd, calm])).toEqual(Array(4).fill(undefined));
});

test('a flood does not count as distributed while all senders can be muted', () => {
  expect(sharesOf(Array(2).fill([mutedMax, 10]))).toEqual([undefined, undefined]);
  expect(sharesOf(Array(2).fill([mutedMax + 2, 10]))).toEqual([undefined, 1]);
});

/** The share that a node comes to under 20,000 hellos a second, which bear their marks or do not. */
const shareUnder = (hasMark: boolean): number | undefined => {
  const [time, node] = [new VirtualTime(), endPoint('10.0.0.1:1')];
  let sieve: Sieve | undefined;
  let last: Sieve | undefined;
  const sealing = new Sealing({
    ...{ ...keysOf([node], node), clusterName: 'test', time: timeOf(time), counters: newCounters() },
    emit: () => undefined,
    openQuietPort: vi.fn(),
    shield: {
      rest: () => undefined,
      mute: (_, asked) => {
        sieve = asked;
        last = asked ?? last;
      },
    },
  });
  const senders = others(2_000);
  let luck = 0;
  for (let ms = 0; ms < 4_000; ms++) {
    for (const source of senders.slice(20 * (ms % 100), 20 * (ms % 100) + 20)) {
      luck += sieve?.greeting.share ?? 1;
      if (luck < 1) continue;
      luck--;
      const mark = last === undefined ? 0 : markOf(last.key, placeOf(source)) ^ (hasMark ? 0 : 1);
      sealing.open(source, hello(mark));
    }
    time.at(ms + 1, () => undefined);
    while (time.nextMs <= ms + 1) time.runNext();
  }
  return last?.greeting.share;
};

test("a distributed flood's hellos are sampled at the cookie rate, and marked hellos do not count against it", () => {
  expect([shareUnder(false), shareUnder(true)]).toEqual([expect.closeTo(0.256), 1]);
});

test("a muted sender's hellos do not reduce the share of the others", () => {
  const time = new VirtualTime();
  const mute = vi.fn((senders: readonly EndPoint[]) => senders);
  const [loud, one] = [new LoudSenders(timeOf(time), randomOf('loud'), mute), endPoint('10.0.0.9:9')];
  loud.begin();
  for (const _ of [1, 2, 3]) {
    for (const source of others(1000)) for (const from of [source, one]) loud.onDropped(from, from === one);
    time.runNext();
  }
  expect(mute).toHaveBeenLastCalledWith([one], 1);
});
