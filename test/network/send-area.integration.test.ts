/** Datagrams that a direct socket sends in one call (src/network/direct/send-area.ts), as Node's own gets them. */
import * as dgram from 'node:dgram';
import { once } from 'node:events';
import { constants } from 'node:os';
import * as fc from 'fast-check';
import { afterEach, describe, expect, it } from 'vitest';
import type { Codec } from '../../src/network/codec/codec.js';
import { corkableOf, directDgram, shieldOf } from '../../src/network/direct/direct.js';
import { knowsSegments } from '../../src/network/direct/send-area.js';
import { ipv4 } from '../../src/network/direct/socket-address.js';
import { loadSystemCalls, type SystemCalls } from '../../src/network/direct/system-calls.js';
import { openTransport, type Transport } from '../../src/network/transport.js';
import { E } from '../../src/spec/prelude.js';

const address = '127.0.0.1';
const calls = loadSystemCalls() as SystemCalls;

const isOffered = (): boolean => {
  if (calls === undefined) return false;
  const fd = calls.socket(ipv4, 2, 0);
  const knows = knowsSegments(calls, fd);
  calls.close(fd);
  return knows;
};

const opened: { close(): unknown }[] = [];
afterEach(() => Promise.all(opened.splice(0).map((one) => one.close())));

const open = async (module: typeof dgram, place = { address, port: 0 }): Promise<dgram.Socket> => {
  const socket = module.createSocket({ type: 'udp4', recvBufferSize: 1 << 20 });
  opened.push(socket);
  await once(socket.bind(place), 'listening');
  return socket;
};

/** A direct module, and what it asked of the system: `alone`, how many buffers left in one call, or `refused`. */
const watched = (changed: Partial<SystemCalls> = {}) => {
  const own = { ...calls, ...changed };
  const made: (string | number)[] = [];
  const noted = (result: number, how: string | number = result): number => {
    made.push(result < 0 ? 'refused' : how);
    return result;
  };
  const sendto: SystemCalls['sendto'] = (...parts) => noted(own.sendto(...parts), 'alone');
  const sendmmsg: SystemCalls['sendmmsg'] = (...parts) => noted(own.sendmmsg(...parts));
  return { made, module: directDgram({ ...own, sendto, sendmmsg }) };
};

const nextDatagrams = (socket: dgram.Socket, count: number): Promise<readonly string[]> =>
  new Promise((resolve) => {
    const kept: string[] = [];
    const keep = (datagram: Uint8Array): void => {
      if (kept.push(Buffer.from(datagram).toString('hex')) < count) return;
      socket.off('message', keep);
      resolve(kept);
    };
    socket.on('message', keep);
  });

/** Sends datagrams of these lengths while it is corked: each arrives as it was, in order, and is called back for. */
const expectToArrive = async (from: dgram.Socket, sends: readonly (readonly [dgram.Socket, number])[]) => {
  const all = sends.map(([to, length], n) => ({ to, bytes: Buffer.alloc(length, Uint8Array.of(n, 1, 2, 3, 4, 5, 6)) }));
  const end = Buffer.from('end');
  const targets = [...new Set(all.map(({ to }) => to))];
  const expected = targets.map((target) => [...all.filter(({ to }) => to === target).map(({ bytes }) => bytes), end]);
  const heard = Promise.all(targets.map((to, i) => nextDatagrams(to, expected[i]?.length ?? 0)));
  const told: unknown[] = [];
  const sent = (error: Error | null): number => told.push(error);
  corkableOf(from)?.cork();
  for (const { to, bytes } of all) from.send(bytes, to.address().port, to.address().address, sent);
  corkableOf(from)?.uncork();
  // Shows a datagram too many.
  for (const to of targets) from.send(end, to.address().port, to.address().address, () => undefined);
  expect(await heard).toEqual(expected.map((list) => list.map((bytes) => bytes.toString('hex'))));
  expect(told).toEqual(all.map(() => null));
};

/** The calls in which datagrams of these lengths left. */
const callsFor = async (lengths: readonly number[], changed?: Partial<SystemCalls>) => {
  const { made, module } = watched(changed);
  const [from, to] = [await open(module), await open(dgram)];
  await expectToArrive(
    from,
    lengths.map((length) => [to, length]),
  );
  return made.slice(0, -1);
};

const times = <A>(count: number, value: A): A[] => new Array<A>(count).fill(value);

describe.skipIf(!isOffered())('a corked direct socket (Linux with UDP_SEGMENT)', () => {
  it('changes no datagram, nor their order, whatever their lengths and targets', async () => {
    const { made, module } = watched();
    const [from, one, other] = [await open(module), await open(dgram), await open(dgram)];
    const samePort = await open(dgram, { address: '127.0.0.2', port: one.address().port });
    const alike = fc.tuple(fc.constantFrom(one, other, samePort), fc.constantFrom(0, 1, 7, 8, 1199, 1200), fc.nat(5));
    await fc.assert(
      fc.property(fc.array(alike), (runs) =>
        expectToArrive(
          from,
          runs.flatMap(([to, length, count]) => times(count, [to, length] as const)),
        ),
      ),
    );
    expect(made).toEqual(expect.arrayContaining(['alone', 1, 5]));
    expect(made).not.toContain('refused');
  });

  it('packs as many datagrams into one buffer as the kernel allows, with a shorter datagram last', async () => {
    expect(await callsFor([...times(5, 1200), 700])).toEqual([1]);
    expect(await callsFor([...times(5, 1200), 700, 700])).toEqual([2]);
    expect(await callsFor(times(64, 10))).toEqual([1]);
    expect(await callsFor(times(65, 10))).toEqual([2]);
    expect(await callsFor([30_000, 30_000, 5507])).toEqual([1]);
    expect(await callsFor([30_000, 30_000, 5508])).toEqual([2]);
    expect(await callsFor([9, 9], { getsockopt: () => -1 })).toEqual([2]);
  });

  it('sends 64 buffers in a call, and a lone datagram without a copy', async () => {
    expect(await callsFor(Array.from({ length: 130 }, (_, length) => length))).toEqual([64, 64, 2]);
    expect(await callsFor([9])).toEqual(['alone']);
  });

  it('sends a batch that the kernel refuses one datagram at a time, and all that follow it', async () => {
    const sendmmsg: SystemCalls['sendmmsg'] = (fd, headers, count, flags) =>
      calls.sendmmsg(fd, headers, Math.min(count, 2), flags);
    expect(await callsFor([1, 2, 3, 4, 5], { sendmmsg })).toEqual([2, 'alone', 'alone', 'alone']);
    expect(await callsFor([9, 9], { sendmmsg: () => -1 })).toEqual(['refused', 'alone', 'alone']);
  });

  it.each([
    ['EINVAL', 0, 9],
    ['EMSGSIZE', undefined, 65_508],
    ['EMSGSIZE', undefined, 5_000_000],
  ])(
    'notifies %s of a datagram that cannot be sent (port %s, %i bytes), and sends the others',
    async (code, port, length) => {
      const [from, to] = [await open(directDgram(calls)), await open(dgram)];
      const heard = nextDatagrams(to, 2);
      const told: unknown[] = [];
      const sent = (error: NodeJS.ErrnoException | null): number => told.push(error?.code);
      corkableOf(from)?.cork();
      from.send(Uint8Array.of(1), to.address().port, address, sent);
      from.send(new Uint8Array(length), port ?? to.address().port, address, sent);
      from.send(Uint8Array.of(2), to.address().port, address, sent);
      corkableOf(from)?.uncork();
      expect(told).toEqual([undefined, code, undefined]);
      expect(await heard).toEqual(['01', '02']);
    },
  );

  it('does not overtake datagrams that wait for buffer space', async () => {
    let tries = 0;
    const sendto: SystemCalls['sendto'] = (...parts) => (tries++ === 0 ? -1 : calls.sendto(...parts));
    const sendmmsg: SystemCalls['sendmmsg'] = (...parts) => (tries === 0 ? -1 : calls.sendmmsg(...parts));
    const made = await callsFor([1, 9, 9], { sendto, sendmmsg, errno: () => constants.errno.EAGAIN });
    expect(made).toEqual(['refused', 'refused', 'alone', 'alone', 'alone']);
  });

  it('is not overtaken by what is sent from a callback', async () => {
    const [from, to] = [await open(directDgram(calls)), await open(dgram)];
    const heard = nextDatagrams(to, 67);
    const send = (length: number, sent = (): void => undefined): void =>
      from.send(new Uint8Array(length), to.address().port, address, sent);
    corkableOf(from)?.cork();
    send(1, () => send(67));
    for (let length = 2; length <= 66; length++) send(length);
    corkableOf(from)?.uncork();
    expect((await heard).map((hex) => hex.length / 2)).toEqual(Array.from({ length: 67 }, (_, i) => i + 1));
  });

  it('does not bypass the filter of a receiver that muted it', async () => {
    const { made, module } = watched();
    const [loud, other, to] = [await open(module), await open(module), await open(directDgram(calls))];
    shieldOf(to)?.mute([loud.address()]);
    const sent = (): void => undefined;
    corkableOf(loud)?.cork();
    for (const bytes of times(3, Uint8Array.of(255))) loud.send(bytes, to.address().port, address, sent);
    corkableOf(loud)?.uncork();
    await expectToArrive(other, times(3, [to, 8]));
    expect(made).toEqual([1, 1, 'alone']);
  });

  it('flushes its queued datagrams before it closes', async () => {
    const [from, to] = [await open(directDgram(calls)), await open(dgram)];
    const heard = nextDatagrams(to, 1);
    corkableOf(from)?.cork();
    from.send(Uint8Array.of(1), to.address().port, address, () => undefined);
    from.close();
    expect(await heard).toEqual(['01']);
  });

  it("carries a transport's large message in far fewer calls than datagrams", async () => {
    const { made, module } = watched();
    const codec: Codec<Uint8Array> = { encode: (bytes) => bytes, decode: E.right };
    const transport = async (): Promise<Transport<Uint8Array>> => {
      const limits = { datagramBytesMax: 1200, inboxMessagesMax: 1, messageIdBase: 0, nowMs: () => 0 };
      const one = await openTransport({ bind: { address }, clusterName: 'test', codec, dgram: module, ...limits });
      if (E.isLeft(one)) throw new Error(one.left);
      opened.push(one.right);
      return one.right;
    };
    const [from, to] = [await transport(), await transport()];
    const arrived = new Promise<void>((resolve) => to.onMessages(resolve));
    from.send(to.me, new Uint8Array(1_000_000));
    from.flush();
    // The first window, with its headers, is a little more than one buffer takes.
    expect(made).toEqual([2]);
    await arrived;
    expect(10 * made.length).toBeLessThan(from.counters.datagramsSent);
  });
});
